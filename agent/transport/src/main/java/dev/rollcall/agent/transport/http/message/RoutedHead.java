package dev.rollcall.agent.transport.http.message;

import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.tls.CertificateNames;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpVersion;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** The head of a request in a router of Vert.x. */
record RoutedHead(RoutingContext context) implements RequestHead {
    @Override
    public String path() {
        return context.normalizedPath();
    }

    @Override
    public MultiMap params() {
        return context.request().params();
    }

    @Override
    public @Nullable String header(CharSequence name) {
        return context.request().getHeader(name);
    }

    @Override
    public List<String> headers(CharSequence name) {
        return context.request().headers().getAll(name);
    }

    @Override
    public boolean isHttp2() {
        return context.request().version() == HttpVersion.HTTP_2;
    }

    @Override
    public boolean isLocal() {
        return HostAddress.isLocal(context.request().connection());
    }

    @Override
    public String address() {
        return String.valueOf(context.request().remoteAddress());
    }

    @Override
    public @Nullable SSLSession session() {
        return context.request().sslSession();
    }

    @Override
    public boolean hasCertificate() {
        return CertificateNames.isCertified(session());
    }
}
