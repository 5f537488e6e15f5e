package dev.rollcall.agent.catalog;

/** Thrown if the catalog cannot run a query at the moment. The message is returned to the client. */
public final class CatalogException extends RuntimeException {
    private static final long serialVersionUID = 1;

    CatalogException(String problem) {
        super(problem);
    }
}
