package dev.rollcall.agent.transport.tls;

import io.netty.handler.ssl.DelegatingSslContext;
import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.SslContext;
import io.vertx.core.net.SSLEngineOptions;
import io.vertx.core.spi.tls.DefaultSslContextFactory;
import io.vertx.core.spi.tls.SslContextFactory;
import java.util.Collections;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSessionContext;

/**
 * Vert.x TLS engine options that disable session resumption for clients. The engine is OpenSSL, or the JDK's on
 * platforms without Netty's native library. Clients verify the server at each connection: resuming the last session
 * would accept a server whose certificate has been revoked since.
 */
public final class FullHandshakes extends SSLEngineOptions {
    @Override
    public FullHandshakes copy() {
        return new FullHandshakes();
    }

    @Override
    public SslContextFactory sslContextFactory() {
        return new DefaultSslContextFactory(SslContext.defaultClientProvider(), false) {
            @Override
            public SslContext create() throws SSLException {
                SslContext context = super.create();
                if (context.sessionContext() instanceof OpenSslSessionContext sessions) {
                    sessions.setSessionCacheEnabled(false);
                    return context;
                }
                return new DelegatingSslContext(context) {
                    @Override
                    protected void initEngine(SSLEngine engine) {
                        forget(sessionContext());
                    }
                };
            }
        };
    }

    private static void forget(SSLSessionContext sessions) {
        for (byte[] id : Collections.list(sessions.getIds())) {
            SSLSession session = sessions.getSession(id);
            if (session != null) {
                session.invalidate();
            }
        }
    }
}
