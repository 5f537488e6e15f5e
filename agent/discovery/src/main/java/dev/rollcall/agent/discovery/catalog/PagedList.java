package dev.rollcall.agent.discovery.catalog;

import dev.rollcall.agent.transport.http.ListResponses;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.core.table.ServiceView;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A JSON list that is made from the pages of {@link Scans}. The next page is read when the client has the last one.
 *
 * @param elements returns the elements for a page
 * @param join combines the last element of a page with the first of the next, because a service can be on both; returns null if
 *     they are different ones
 */
public record PagedList<T>(
        ListResponses.Format<T> format,
        Function<List<ServiceView>, Future<List<T>>> elements,
        BiFunction<T, T, @Nullable T> join) {
    /** Creates a list whose elements come from single instances. */
    public PagedList(ListResponses.Format<T> format, Function<List<ServiceView>, Future<List<T>>> elements) {
        this(format, elements, (last, first) -> null);
    }

    /** Sends the list as the body of a response, whose headers are set. */
    public void send(ApiRequest request, Scans scans) {
        request.respond(() -> scans.read(request, pages -> {
            Parts<T> parts = parts(pages);
            return request.send(scans::isContended, stream -> parts.next(part -> stream.write(part, !parts.hasNext())));
        }));
    }

    public Parts<T> parts(Scans.Pages pages) {
        return new Parts<>(this, pages);
    }

    /** The text of a list. */
    public static final class Parts<T> {
        private final PagedList<T> list;
        private final Scans.Pages pages;
        private Iterator<Buffer> parts = Collections.emptyIterator();
        private @Nullable T last;
        private boolean begun;
        private boolean complete;

        Parts(PagedList<T> list, Scans.Pages pages) {
            this.list = list;
            this.pages = pages;
        }

        public boolean hasNext() {
            return !complete || parts.hasNext();
        }

        /** Passes on the next part, or reads the next page instead. */
        public Future<Void> next(Function<Buffer, Future<Void>> receiver) {
            return parts.hasNext()
                    ? receiver.apply(parts.next())
                    : pages.next().compose(list.elements()).map(this::encode).mapEmpty();
        }

        private boolean encode(List<T> page) {
            List<T> elements = new ArrayList<>(page);
            T joined = last == null || page.isEmpty() ? null : list.join().apply(last, page.get(0));
            if (joined != null) {
                elements.set(0, joined);
            } else if (last != null) {
                elements.add(0, last);
            }
            complete = !pages.hasNext();
            last = complete || elements.isEmpty() ? null : elements.remove(elements.size() - 1);
            if (complete || !elements.isEmpty()) {
                // After the first part, the element that was kept back comes first.
                ListResponses.Format<T> format = list.format();
                parts = new ListResponses.Format<T>(
                                begun ? "," : format.begin(), complete ? format.end() : "", format.pieces())
                        .parts(elements.iterator());
                begun = true;
            }
            return complete;
        }
    }
}
