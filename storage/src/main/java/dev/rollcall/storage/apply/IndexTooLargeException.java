package dev.rollcall.storage.apply;

/** The index of the store does not fit this member's heap. The message is one line for the operator. */
public final class IndexTooLargeException extends RuntimeException {
    /** The quota of the index is a third of the heap, or a quarter in the native executable. The rest is space to grow. */
    private static final int HEAP_PER_INDEX = 5;
    /** Memory of the JVM itself. Buffers outside the heap take up to its size again. */
    private static final int JVM_MIB = 110;

    IndexTooLargeException(long indexBytes) {
        super(advice((indexBytes >> 20) + 1), null, false, false);
    }

    private static String advice(long indexMib) {
        long heapMib = HEAP_PER_INDEX * indexMib;
        return "the index of the store takes " + indexMib + " MiB or more, and does not fit the heap: give this member "
                + (2 * heapMib + JVM_MIB) + " MiB of memory and ROLLCALL_JAVA_OPTS=-Xmx" + heapMib
                + "m. Its data is intact";
    }
}
