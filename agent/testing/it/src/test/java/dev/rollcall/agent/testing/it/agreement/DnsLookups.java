package dev.rollcall.agent.testing.it.agreement;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Hashtable;
import java.util.List;
import java.util.Map;
import javax.naming.Context;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.InitialDirContext;

/** Finds endpoints as a client of SRV records does: it resolves the target of each record. */
final class DnsLookups {
    private static final String SUFFIX = ".rollcall.";

    private DnsLookups() {}

    private interface Resolver {
        List<String> records(String name, String type) throws NamingException;
    }

    static List<Seen> overJson(Host host, String service) throws NamingException {
        return endpoints(
                service,
                (name, type) -> Reader.objects(host.get("/resolve?name=" + name + "&type=" + type)
                                .getJsonArray("Answer"))
                        .map(answer -> answer.getString("data"))
                        .toList());
    }

    /** Uses the resolver of the JDK, which repeats a truncated query over TCP. */
    @SuppressWarnings({"JdkObsolete", "BanJNDI"}) // JNDI takes a Hashtable, and reads only DNS records here
    static List<Seen> overUdp(Host host, String service) throws NamingException {
        InitialDirContext dns = new InitialDirContext(new Hashtable<>(Map.of(
                Context.INITIAL_CONTEXT_FACTORY,
                "com.sun.jndi.dns.DnsContextFactory",
                Context.PROVIDER_URL,
                "dns://127.0.0.1:" + host.dnsPort)));
        try {
            return endpoints(service.endsWith(SUFFIX) ? service : service + ".service" + SUFFIX, (name, type) -> {
                Attribute found = dns.getAttributes(name, new String[] {type}).get(type);
                return found == null
                        ? List.of()
                        : Collections.list(found.getAll()).stream()
                                .map(String::valueOf)
                                .toList();
            });
        } finally {
            dns.close();
        }
    }

    private static List<Seen> endpoints(String name, Resolver resolver) throws NamingException {
        List<Seen> found = new ArrayList<>();
        for (String record : resolver.records(name, "SRV")) {
            String[] fields = record.split(" ", -1);
            found.add(new Seen(
                    "", "", address(fields[3], resolver), Integer.parseInt(fields[2]), Integer.parseInt(fields[1])));
        }
        return found;
    }

    private static String address(String target, Resolver resolver) throws NamingException {
        if (!target.endsWith(SUFFIX)) {
            return target.substring(0, target.length() - 1);
        }
        List<String> ipv4 = resolver.records(target, "A");
        return String.join(",", ipv4.isEmpty() ? resolver.records(target, "AAAA") : ipv4);
    }
}
