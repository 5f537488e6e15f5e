package dev.rollcall.agent.discovery.catalog;

import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.Future;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.regex.Pattern;

/**
 * The parameter {@code search} of lists over all services: selects the instances that contain all of its words, in any
 * case. Unlike a filter it needs no field names and no index.
 */
public final class TextSearch {
    public static final String PARAMETER = "search";

    private static final int MAX_LENGTH = 200;
    private static final Pattern SPACES = Pattern.compile("\\s+");

    /** Such a word has to match whole, because {@code version=7} is not {@code version=70}. */
    private static final Pattern PAIR = Pattern.compile("[^=]+=.+");

    private final Catalog catalog;
    private final List<String> words;

    /** @throws RejectedException if the request's search is too long */
    public TextSearch(List<String> parameters, Catalog catalog) {
        String text = String.join(" ", parameters);
        if (text.length() > MAX_LENGTH) {
            throw new RejectedException(400, "the search is too long: use at most " + MAX_LENGTH + " characters");
        }
        this.catalog = catalog;
        this.words = text.isBlank()
                ? List.of()
                : SPACES.splitAsStream(text.strip().toLowerCase(Locale.ROOT))
                        .map(word -> PAIR.matcher(word).matches() ? " " + word + " " : word)
                        .toList();
    }

    /** Returns the matching part of a selection. The pages of a {@link Selection#paged} one are searched when they are read. */
    public Future<Selection> in(Selection all) {
        return words.isEmpty() || all.paged()
                ? Future.succeededFuture(all)
                : in(all.services()).map(all::with);
    }

    /** Returns the services of a page that have matching instances, with only those. */
    public Future<List<ServiceView>> in(List<ServiceView> page) {
        return words.isEmpty()
                ? Future.succeededFuture(page)
                : catalog.run(deadline -> Catalog.select(page, instance -> matches(instance, deadline)));
    }

    /** The web page has the same rule for the instances of one service. */
    private boolean matches(ServiceInstance instance, Runnable deadline) {
        deadline.run();
        StringJoiner text = new StringJoiner(" ", " ", " ");
        text.add(instance.service()).add(instance.id());
        text.add(instance.registeredName()).add(instance.registeredId());
        text.add(instance.address() + ":" + instance.port());
        text.add(instance.zone()).add(instance.agent().id());
        instance.tags().forEach(text::add);
        instance.meta().forEach((key, value) -> text.add(key + "=" + value));
        return words.stream().allMatch(text.toString().toLowerCase(Locale.ROOT)::contains);
    }
}
