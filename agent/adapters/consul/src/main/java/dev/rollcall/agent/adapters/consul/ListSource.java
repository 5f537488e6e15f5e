package dev.rollcall.agent.adapters.consul;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.storeclient.RangePages;
import dev.rollcall.storage.api.KeyValue;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Provides the elements of a JSON list in parts.
 *
 * @param elements converts a page of the store
 */
public record ListSource(RangePages pages, Function<List<KeyValue>, Future<List<?>>> elements) {
    /** Reads the next elements. A part can be empty although more follow. */
    public Future<List<?>> next() {
        return pages.next().compose(elements);
    }

    /**
     * The names of all keys with a prefix. With a separator, keys that contain it after the prefix are combined to folders.
     *
     * @param separator end of a folder name; empty to list all keys
     */
    public static ListSource ofKeys(EtcdClient client, ByteString prefix, ByteString separator, boolean stale) {
        RangePages pages = new RangePages(client, KeyRange.prefix(StoreKeys.value(prefix)), true, stale);
        // Has one character for each byte.
        String end = separator.toString(ISO_8859_1);
        return new ListSource(pages, page -> {
            ByteString folder = ByteString.EMPTY;
            List<String> names = new ArrayList<>();
            for (KeyValue pair : page) {
                ByteString key = StoreKeys.strip(StoreKeys.VALUES, pair.getKey());
                if (!folder.isEmpty() && key.startsWith(folder)) {
                    continue;
                }
                int at = separator.isEmpty() ? -1 : key.toString(ISO_8859_1).indexOf(end, prefix.size());
                folder = at < 0 ? ByteString.EMPTY : key.substring(0, at + end.length());
                names.add((at < 0 ? key : folder).toStringUtf8());
            }
            if (!pages.isDone() && !folder.isEmpty()) {
                // A folder can have any number of keys.
                pages.skipTo(KeyRange.prefix(StoreKeys.value(folder)).end());
            }
            return Future.succeededFuture(names);
        });
    }
}
