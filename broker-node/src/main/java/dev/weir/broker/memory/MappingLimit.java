// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.memory;

import dev.weir.broker.foundation.limits.memory.HeapScale;
import dev.weir.log.LogDirectoryConfig;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Derives the number of log segments that a node may map into memory.
///
/// The JVM crashes when the process reaches `vm.max_map_count`, so segments get at most half of
/// that limit. Further segments are read with ordinary file I/O. Stateless.
public final class MappingLimit {

    private static final long KERNEL_DEFAULT = 65_530;

    private MappingLimit() {}

    public static int ofThisProcess() {
        return of(Path.of("/proc/sys/vm/max_map_count"), Runtime.getRuntime().maxMemory());
    }

    /// @param sysctl the file with the kernel's limit; Linux's default applies if it is unreadable
    static int of(Path sysctl, long heapBytes) {
        return Math.clamp(
                kernelLimit(sysctl) / 2,
                0,
                HeapScale.of(LogDirectoryConfig.DEFAULT.maxMappings(), heapBytes));
    }

    private static long kernelLimit(Path sysctl) {
        // The kernel returns the value only to the first read, for which Files.readString uses one
        // byte.
        try (var reader = Files.newBufferedReader(sysctl)) {
            return Long.parseLong(reader.readLine());
        } catch (IOException | NumberFormatException e) {
            return KERNEL_DEFAULT;
        }
    }
}
