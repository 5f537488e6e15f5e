package dev.rollcall.deploy.nativeimage;

import com.oracle.svm.core.annotate.Alias;
import com.oracle.svm.core.annotate.Substitute;
import com.oracle.svm.core.annotate.TargetClass;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import javax.net.ssl.SSLEngine;

/** Methods of libraries that the builder replaces. It fails if one of them no longer exists. */
final class Substitutions {
    /** Set before Netty is used. */
    static boolean poolsHeapBuffers;

    private Substitutions() {}

    /** Netty calls methods that Java 8 lacks through method handles, which the executable would interpret. */
    @TargetClass(className = "io.netty.util.internal.PlatformDependent0")
    static final class NettyHandles {
        private NettyHandles() {}

        /** Rollcall starts none. */
        @Substitute
        static boolean isVirtualThread(Thread thread) {
            return false;
        }

        @Substitute
        static ByteBuffer offsetSlice(ByteBuffer buffer, int index, int length) {
            return buffer.slice(index, length);
        }

        @Substitute
        static ByteBuffer absolutePut(ByteBuffer to, int at, ByteBuffer from, int offset, int length) {
            return to.put(at, from, offset, length);
        }

        @Substitute
        static ByteBuffer absolutePut(ByteBuffer to, int at, byte[] from, int offset, int length) {
            return to.put(at, from, offset, length);
        }
    }

    /** TLS uses heap buffers, whose pools take more than 1 MiB for one connection. */
    @TargetClass(className = "io.netty.buffer.AdaptiveByteBufAllocator")
    static final class NettyHeapBuffers {
        @Alias
        @SuppressWarnings("NullAway.Init")
        private NettyPool heap;

        private NettyHeapBuffers() {}

        @Substitute
        ByteBuf newHeapBuffer(int bytes, int maxBytes) {
            return poolsHeapBuffers ? heap.allocate(bytes, maxBytes) : Unpooled.buffer(bytes, maxBytes);
        }
    }

    /** The type of that pool. */
    @TargetClass(className = "io.netty.buffer.AdaptivePoolingAllocator")
    static final class NettyPool {
        private NettyPool() {}

        @Alias
        native ByteBuf allocate(int bytes, int maxBytes);
    }

    /** Another such method handle. */
    @TargetClass(className = "io.netty.util.concurrent.ConcurrentSkipListIntObjMultimap")
    static final class NettyFence {
        private NettyFence() {}

        @Substitute
        static void acquireFence() {
            VarHandle.acquireFence();
        }
    }

    /** The executable has no flight recorder. */
    @TargetClass(className = "io.netty.util.internal.PlatformDependent")
    static final class NettyEvents {
        private NettyEvents() {}

        @Substitute
        static boolean isJfrEnabled() {
            return false;
        }
    }

    /** Shared arenas are an experimental feature of the builder. */
    @TargetClass(className = "io.netty.util.internal.CleanerJava25")
    static final class NettyArenas {
        private NettyArenas() {}

        @Substitute
        static boolean isSupported() {
            return false;
        }
    }

    /** Netty would find Bouncy Castle, and with it several megabytes of algorithms. Rollcall reads its keys itself. */
    @TargetClass(className = "io.netty.handler.ssl.util.BouncyCastleUtil")
    @Substitute
    static final class NettyProviders {
        private NettyProviders() {}

        @Substitute
        static boolean isBcProvAvailable() {
            return false;
        }

        @Substitute
        static boolean isBcPkixAvailable() {
            return false;
        }

        @Substitute
        static boolean isBcTlsAvailable() {
            return false;
        }

        @Substitute
        static boolean isBcJsseInUse(SSLEngine engine) {
            return false;
        }
    }

    /** The runtime would raise the limit of open files before {@link NativeMain} can pass it to the program of {@code run}. */
    @TargetClass(className = "com.oracle.svm.core.posix.PosixNativeLibrarySupport")
    static final class OpenFiles {
        @Alias
        native void loadJavaLibrary();

        @Alias
        static native void loadNetLibrary();

        @Substitute
        boolean initializeBuiltinLibraries() {
            loadJavaLibrary();
            loadNetLibrary();
            // The other mechanisms need a program of the JDK.
            System.setProperty("jdk.lang.Process.launchMechanism", "FORK");
            return true;
        }
    }
}
