package dev.rollcall.examples.demo;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.HashSet;
import java.util.Set;

/** Allocates ports: consecutive ones from a given start, or free ones. Never allocates a port twice. */
final class PortAllocator {

    private final Set<Integer> allocated = new HashSet<>();
    private int next;

    /** @param first first of a range of consecutive ports, or 0 for free ports */
    PortAllocator(int first) {
        this.next = first;
    }

    int allocate() {
        int port = next > 0 ? next++ : free();
        return allocated.add(port) ? port : allocate();
    }

    private static int free() {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        } catch (IOException e) {
            throw new UncheckedIOException("no free port", e);
        }
    }
}
