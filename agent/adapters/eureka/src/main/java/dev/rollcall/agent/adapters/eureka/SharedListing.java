package dev.rollcall.agent.adapters.eureka;

import dev.rollcall.agent.discovery.catalog.Catalog;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.ref.SoftReference;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.GZIPOutputStream;

/** A list with its encoded bodies, which all clients share. They are made on the thread of the catalog. Thread-safe. */
final class SharedListing {

    private static final int PART_BYTES = 64 << 10;

    final ApplicationListing listing;
    private final InstanceTexts texts;
    private final Catalog catalog;
    private final long maxBytes;
    private final Map<Variant, SoftReference<Future<List<Buffer>>>> bodies = new HashMap<>();
    private final AtomicInteger encoding = new AtomicInteger();

    private record Variant(Encoding encoding, boolean gzip) {}

    SharedListing(ApplicationListing listing, InstanceTexts texts, Catalog catalog, long maxBytes) {
        this.texts = texts;
        this.listing = listing;
        this.catalog = catalog;
        this.maxBytes = maxBytes;
    }

    boolean isEncoding() {
        return encoding.get() > 0;
    }

    /** Returns the parts of a body, or none if it is too large to keep. It may complete on the event loop of another request. */
    synchronized Future<List<Buffer>> body(Encoding format, boolean gzip) {
        Variant variant = new Variant(format, gzip);
        SoftReference<Future<List<Buffer>>> kept = bodies.get(variant);
        Future<List<Buffer>> body = kept == null ? null : kept.get();
        if (body == null || body.failed()) {
            encoding.incrementAndGet();
            body = catalog.run(deadline -> encode(variant)).andThen(ended -> encoding.decrementAndGet());
            bodies.put(variant, new SoftReference<>(body));
        }
        return body;
    }

    private List<Buffer> encode(Variant variant) {
        List<Buffer> parts = new ArrayList<>();
        ByteArrayOutputStream part = new ByteArrayOutputStream();
        long bytes = 0;
        try (OutputStream out = variant.gzip() ? new GZIPOutputStream(part) : part) {
            Iterator<Buffer> plain = variant.encoding().of(listing, texts.next(variant.encoding()));
            while (plain.hasNext()) {
                out.write(plain.next().getBytes());
                if (bytes + part.size() > maxBytes) {
                    return List.of();
                }
                if (part.size() >= PART_BYTES && plain.hasNext()) {
                    bytes += part.size();
                    parts.add(Buffer.buffer(part.toByteArray()));
                    part.reset();
                }
            }
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        parts.add(Buffer.buffer(part.toByteArray()));
        return parts;
    }
}
