package dev.rollcall.agent.testing.it.agreement;

import dev.rollcall.client.syntax.Authority;

/** An endpoint as a reader shows it. What the reader cannot express is empty or 0. */
record Seen(String name, String id, String address, int port, int weight) {
    static Seen at(String name, String id, String hostPort, int weight) {
        Authority socket = Authority.parse(hostPort);
        return new Seen(name, id, socket.host(), socket.port(), weight);
    }

    Seen withPort(int other) {
        return new Seen(name, id, address, other, weight);
    }

    Seen withoutId() {
        return new Seen(name, "", address, port, weight);
    }

    Seen withoutNames() {
        return new Seen("", "", address, port, weight);
    }

    Seen withoutWeight() {
        return new Seen(name, id, address, port, 0);
    }

    Seen inUnitsOf100() {
        return new Seen(name, id, address, port, Math.max(1, (weight + 50) / 100));
    }

    Seen resolved() {
        return new Seen(name, id, address.replace(Host.SERVICE_HOST, "127.0.0.1"), port, weight);
    }
}
