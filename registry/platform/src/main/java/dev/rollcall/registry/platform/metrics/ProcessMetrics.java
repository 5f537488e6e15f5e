package dev.rollcall.registry.platform.metrics;

import com.sun.management.UnixOperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.OperatingSystemMXBean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.DoubleSupplier;
import java.util.function.ToDoubleFunction;

/** Process metrics of the operating system, with the standard names of Prometheus client libraries. */
final class ProcessMetrics {
    private static final Path STATUS = Path.of("/proc/self/status");
    private static final Path LIMITS = Path.of("/proc/self/limits");
    private static final String ADDRESS_SPACE = "Max address space";
    private static final Path NETWORK = Path.of("/proc/self/net/netstat");
    private static final double NANOS_PER_SECOND = 1e9;

    private ProcessMetrics() {}

    static void bind(Metrics metrics) {
        metrics.gauge("process_resident_memory_bytes", () -> 1024 * number(STATUS, "VmRSS:"))
                .help("Memory of the process that is in RAM.");
        metrics.gauge("process_virtual_memory_bytes", () -> 1024 * number(STATUS, "VmSize:"))
                .help("Address space of the process.");
        metrics.gauge("process_virtual_memory_max_bytes", () -> number(LIMITS, ADDRESS_SPACE))
                .help("Address space limit of the process; 2^64 if there is none.");
        metrics.gauge(
                        "process_start_time_seconds",
                        () -> ManagementFactory.getRuntimeMXBean().getStartTime() / 1e3)
                .help("When the process started, in seconds since 1970.");
        metrics.counter("process_cpu_seconds_total", () -> unix(bean -> bean.getProcessCpuTime() / NANOS_PER_SECOND))
                .help("CPU time used, user and system.");
        DoubleSupplier open = () -> unix(ProcessMetrics::openFiles);
        DoubleSupplier most = () -> unix(bean -> bean.getMaxFileDescriptorCount());
        metrics.gauge("process_open_fds", open).help("Open file descriptors.");
        metrics.gauge("process_max_fds", most).help("Maximum number of open file descriptors.");
        metrics.gauge("os_fd_used", open).help("Open file descriptors.");
        metrics.counter("process_network_receive_bytes_total", () -> networkBytes("InOctets"))
                .help("Bytes received in the process's network namespace.");
        metrics.counter("process_network_transmit_bytes_total", () -> networkBytes("OutOctets"))
                .help("Bytes sent in the process's network namespace.");
        metrics.gauge("os_fd_limit", most).help("Maximum number of open file descriptors.");
    }

    /**
     * Returns the number of open file descriptors. The JVM counts them by opening a directory, which fails if none is
     * left.
     */
    private static double openFiles(UnixOperatingSystemMXBean bean) {
        try {
            return bean.getOpenFileDescriptorCount();
        } catch (InternalError noneLeft) {
            return bean.getMaxFileDescriptorCount();
        }
    }

    private static double unix(ToDoubleFunction<UnixOperatingSystemMXBean> reading) {
        OperatingSystemMXBean bean = ManagementFactory.getOperatingSystemMXBean();
        return bean instanceof UnixOperatingSystemMXBean unix ? reading.applyAsDouble(unix) : 0;
    }

    /** Returns the first number after a key: the size in {@code VmRSS: 123456 kB}, or a soft limit. 0 if the file does not exist. */
    private static double number(Path file, String key) {
        try {
            for (String line : Files.readAllLines(file)) {
                if (line.startsWith(key)) {
                    String first = line.substring(key.length()).strip().split(" ", 2)[0];
                    return first.equals("unlimited") ? Math.pow(2, 64) : Double.parseDouble(first);
                }
            }
        } catch (IOException | NumberFormatException notLinux) {
            return 0;
        }
        return 0;
    }

    /**
     * Returns a column of the {@code IpExt} table, which has one line of names and one of values; 0 if the file does
     * not exist.
     */
    private static double networkBytes(String column) {
        try {
            List<String> table = Files.readAllLines(NETWORK).stream()
                    .filter(line -> line.startsWith("IpExt:"))
                    .toList();
            int at = table.isEmpty() ? -1 : List.of(table.get(0).split(" ", -1)).indexOf(column);
            return at < 0 ? 0 : Double.parseDouble(table.get(1).split(" ", -1)[at]);
        } catch (IOException | NumberFormatException notLinux) {
            return 0;
        }
    }
}
