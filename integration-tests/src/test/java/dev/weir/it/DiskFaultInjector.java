// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteOrder;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Makes the file system calls of nodes fail, hang or slow down on demand, by loading
/// `faulty_disk.c` into them with `LD_PRELOAD`. Requires a C compiler named `cc`, and fails the
/// test if there is none.
///
/// Not thread-safe.
final class DiskFaultInjector implements ProcessCluster.NodeEnvironment {

    private static final int PAGE_BYTES = 4096;
    private static final int HITS_OFFSET = 4088;

    /// A fault to inject.
    ///
    /// @param calls comma-separated names of system calls; `write` covers all of its variants
    /// @param error an errno name, `SHORT` to write only half of the bytes, `HANG`, or `SLOW` for
    ///   0.7 s per call, one call at a time. `NONE` only counts the calls.
    /// @param times how many calls are affected; 0 for all
    /// @param files a glob for absolute paths, in which `*` also matches slashes. The path of a
    ///   `syncfs` is the data directory with a trailing slash.
    record Fault(String calls, String error, int times, String files) {}

    private final Path library;
    private final Map<Integer, Path> controls = new HashMap<>();
    private final Map<Integer, MappedByteBuffer> pages = new HashMap<>();

    private DiskFaultInjector(Path library) {
        this.library = library;
    }

    /// Compiles the library and creates a control file for each of the nodes 1 to `nodes`.
    static DiskFaultInjector compile(Path directory, int nodes) {
        var source = Path.of("src/test/resources/faulty_disk.c").toAbsolutePath().toString();
        var library = directory.resolve("faulty_disk.so");
        ShellCommand.run("cc", "-shared", "-fPIC", "-O2", "-o", library.toString(), source, "-ldl");
        var disks = new DiskFaultInjector(library);
        for (var node = 1; node <= nodes; node++) {
            disks.addControl(node, directory.resolve("fault-" + node));
        }
        return disks;
    }

    private void addControl(int node, Path file) {
        try {
            Files.write(file, new byte[PAGE_BYTES]);
            try (var channel =
                    FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
                var page = channel.map(FileChannel.MapMode.READ_WRITE, 0, PAGE_BYTES);
                page.order(ByteOrder.nativeOrder());
                controls.put(node, file);
                pages.put(node, page);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public String host(int node) {
        return ProcessCluster.LOOPBACK.host(node);
    }

    @Override
    public List<String> commandPrefix(int node) {
        return List.of("env", "LD_PRELOAD=" + library, "FAULTY_DISK_CONTROL=" + controls.get(node));
    }

    @Override
    public String extraConfig(int node) {
        return "";
    }

    /// Activates a fault on a node, replacing any previous one.
    void inject(int node, Fault fault) {
        clear(node);
        var page = pages.get(node);
        var rule = "%s %s %d %s\0".formatted(fault.calls, fault.error, fault.times, fault.files);
        page.put(1, rule.getBytes(UTF_8));
        page.putLong(HITS_OFFSET, 0);
        page.force();
        page.put(0, (byte) '1');
    }

    /// Removes the node's fault. Calls that were hanging continue.
    void clear(int node) {
        pages.get(node).put(0, (byte) 0);
        pages.get(node).force();
    }

    /// Returns how many calls the node's most recent fault has affected.
    long hits(int node) {
        return pages.get(node).getLong(HITS_OFFSET);
    }
}
