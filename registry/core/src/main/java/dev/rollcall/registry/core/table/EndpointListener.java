package dev.rollcall.registry.core.table;

/** Receives updates of one service, in order, on the context that subscribed. */
public interface EndpointListener {
    /**
     * @param view complete current state of the service; changes in quick succession are delivered once
     * @param reset whether the table was reloaded, so that the index may have decreased; true for the first call
     */
    void changed(ServiceView view, boolean reset);
}
