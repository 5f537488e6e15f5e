package dev.rollcall.agent.discovery.catalog;

/** Thrown if the catalog cannot run a query at the moment. The message is returned to the client. */
public final class CatalogException extends RuntimeException {
    CatalogException(String problem) {
        super(problem);
    }
}
