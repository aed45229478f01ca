// SPDX-License-Identifier: Apache-2.0
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.zip.CRC32;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;

/// A build tool that prepares the jars and AOT caches for the single-file `weir` binary. `pack.sh`
/// runs it from source.
///
/// - `merge DIRECTORY LICENSE_INDEX IMAGE` merges the jars in DIRECTORY into `lib/libraries.jar`
///   below IMAGE. It moves their licenses to `THIRD-PARTY-NOTICES`, and their native libraries to
///   `native`. Libraries for other platforms are dropped.
/// - `settle CACHE` clears timestamps in an AOT cache: readings of the build machine's clock, so
///   that builds are reproducible, and the jars' modification times, so that the cache stays valid
///   for a copy with different times.
final class Payload {

    private static final LocalDateTime ENTRY_TIME = LocalDateTime.of(2026, 1, 1, 0, 0);

    private Payload() {}

    public static void main(String[] args) throws IOException {
        switch (args[0]) {
            case "merge" -> merge(Path.of(args[1]), Path.of(args[2]), Path.of(args[3]));
            case "settle" -> clearTimestamps(Path.of(args[1]));
            default -> throw new IllegalArgumentException(args[0]);
        }
    }

    // ---- Merging jars

    private static final String SERVICES = "META-INF/services/";
    private static final String VERSIONS = "META-INF/versions/";

    /// Weir uses two packages of Google's common protos: `google.rpc` for errors, and
    /// `google.type`, which registered Protobuf schemas can import.
    private static final String UNUSED_PROTOS =
            "(com/)?google/(api|apps|cloud|geo|logging|longrunning|shopping)/.*";

    /// Entries up to this size are not compressed in the jar, which compresses each entry alone.
    /// They become much smaller when `pack.sh` compresses them together with their neighbors.
    private static final int MAX_STORED_BYTES = 2048;

    /// Merges all libraries into one jar. The JVM keeps a table of open jars keyed by inode. With
    /// sixty jars, its layout would depend on the build machine's file system, and so would the AOT
    /// cache.
    private static void merge(Path libraries, Path licenseIndex, Path image) throws IOException {
        List<Path> jars;
        try (var files = Files.list(libraries)) {
            jars = files.filter(file -> file.toString().endsWith(".jar")).sorted().toList();
        }
        var merged = new TreeMap<String, byte[]>();
        var notices = new ThirdPartyNotices(licenseIndex);
        for (var jar : jars) {
            var entries = entriesOf(jar);
            notices.takeFrom(jar.getFileName().toString(), entries);
            entries.forEach((name, bytes) -> add(merged, name, bytes, jar));
        }
        notices.write(image.resolve("THIRD-PARTY-NOTICES"));
        // Ratis bundles 3 MB of BoringSSL, which Weir never loads.
        merged.keySet().removeIf(name -> name.contains("tcnative") && name.endsWith(".so"));
        merged.keySet().removeIf(name -> name.matches(UNUSED_PROTOS));
        moveNatives(merged, image.resolve("native"));
        OldClasses.addStackMaps(merged);
        var target = image.resolve("lib/libraries.jar");
        try (var out =
                new ZipOutputStream(new BufferedOutputStream(Files.newOutputStream(target)))) {
            for (var entry : merged.entrySet()) {
                var zipEntry = new ZipEntry(entry.getKey());
                zipEntry.setTimeLocal(ENTRY_TIME);
                var bytes = entry.getValue();
                if (bytes.length <= MAX_STORED_BYTES) {
                    zipEntry.setMethod(ZipEntry.STORED);
                    zipEntry.setSize(bytes.length);
                    zipEntry.setCrc(
                            Integer.toUnsignedLong(crc(ByteBuffer.wrap(bytes), 0, bytes.length)));
                }
                out.putNextEntry(zipEntry);
                out.write(bytes);
            }
        }
    }

    /// Moves native libraries out of the jar. They would otherwise be extracted at every start into
    /// the temporary directory, which may be mounted `noexec`.
    private static void moveNatives(Map<String, byte[]> merged, Path natives) throws IOException {
        Files.createDirectories(natives);
        for (var entries = merged.entrySet().iterator(); entries.hasNext(); ) {
            var entry = entries.next();
            if (entry.getKey().endsWith(".so")) {
                Files.write(
                        natives.resolve(Path.of(entry.getKey()).getFileName()),
                        entry.getValue(),
                        StandardOpenOption.CREATE_NEW);
                entries.remove();
            }
        }
    }

    private static void add(Map<String, byte[]> merged, String name, byte[] bytes, Path jar) {
        var before = merged.putIfAbsent(name, bytes);
        if (before == null || Arrays.equals(before, bytes)) {
            return;
        }
        if (name.startsWith(SERVICES)) {
            var both = new ByteArrayOutputStream();
            both.writeBytes(before);
            both.write('\n');
            both.writeBytes(bytes);
            merged.put(name, both.toByteArray());
        } else if (name.endsWith(".class") && !name.startsWith("org/jspecify/")) {
            throw new IllegalStateException(
                    "duplicate class " + name + ": it is in " + jar + " and in another library");
        }
    }

    /// Returns the entries to keep from a jar, resolving multi-release entries for the running JVM
    /// version.
    private static Map<String, byte[]> entriesOf(Path file) throws IOException {
        var entries = new TreeMap<String, byte[]>();
        // The classes of zstd-jni for Java 22 generate 300 method handles at their first use, which
        // slows a node's start by 7%. Its other classes call the same library through JNI.
        var version =
                file.getFileName().toString().startsWith("zstd-jni-")
                        ? JarFile.baseVersion()
                        : Runtime.version();
        try (var jar = new JarFile(file.toFile(), false, ZipFile.OPEN_READ, version)) {
            for (var entry : (Iterable<JarEntry>) jar.versionedStream()::iterator) {
                var name = entry.getName();
                if (!entry.isDirectory() && isWanted(name)) {
                    try (var in = jar.getInputStream(entry)) {
                        entries.put(name, in.readAllBytes());
                    }
                }
            }
        }
        return entries;
    }

    private static boolean isWanted(String name) {
        var isJarMetadata =
                name.equals(JarFile.MANIFEST_NAME)
                        || name.equals("META-INF/INDEX.LIST")
                        || name.equals("META-INF/DEPENDENCIES")
                        || name.endsWith("module-info.class")
                        || name.startsWith(VERSIONS)
                        || name.matches("META-INF/[^/]*\\.(SF|RSA|DSA|EC)");
        return !isJarMetadata && !isForeignLibrary(name);
    }

    /// Returns whether `name` is a native library for a platform other than Linux with glibc on
    /// this JVM's architecture. Libraries encode the platform in their paths in many ways.
    private static boolean isForeignLibrary(String name) {
        var path = name.toLowerCase(Locale.ROOT);
        if (path.endsWith(".dll") || path.endsWith(".dylib") || path.endsWith(".jnilib")) {
            return true;
        }
        if (path.endsWith(".a")) {
            return path.contains("/aix/");
        }
        if (!path.endsWith(".so")) {
            return false;
        }
        var spellings =
                switch (System.getProperty("os.arch")) {
                    case "amd64" -> List.of("amd64", "x86_64");
                    case "aarch64" -> List.of("aarch64", "aarch_64");
                    case String other ->
                            throw new IllegalStateException(
                                    "cannot build the binary for the architecture "
                                            + other
                                            + ": use x86-64 or arm64, or build with -Pplain-jars");
                };
        return spellings.stream().noneMatch(path::contains)
                || List.of("freebsd", "musl", "android", "sunos", "aix").stream()
                        .anyMatch(path::contains);
    }

    // ---- Clearing timestamps in AOT caches

    /// Byte offsets in the archive header and in each entry of its region table, as of JDK 25. An
    /// archive with a different layout is left unchanged.
    private static final int HEADER_CRC = 4;

    private static final int HEADER_SIZE = 12;
    private static final int HEADER_CHECKED = 16;
    private static final int REGION_HOLDS_OBJECTS = 0x0c;
    private static final int REGION_OFFSET = 0x18;
    private static final int REGION_USED = 0x28;

    /// The byte offset, from the object header, of a soft reference's last-use timestamp, which is
    /// in milliseconds of the machine's monotonic clock.
    private static final int TIME_IN_REFERENCE = 24;

    private static final List<String> JARS =
            List.of("app.jar", "lib/weir.jar", "lib/libraries.jar");

    private static final long RECENT_MS = 10 * 60 * 1000;

    /// With compact object headers, the bits from this one upwards hold the class pointer, in units
    /// of 1 KiB from a base address that is a multiple of 4 GiB.
    private static final int CLASS_IN_HEADER = 42;

    private static final int CLASS_ALIGNMENT = 10;
    private static final int MIRROR_BYTES = 160;

    /// The archive records each jar's modification time in seconds, followed by its size. This is
    /// the offset, relative to that time, of the flag that makes the JVM check it.
    private static final int CHECKS_TIME_OF_JAR = -16;

    private static final int SIZE_OF_JAR = 8;

    /// A part of the archive that has its own checksum.
    private record Region(int crcAt, int from, int length, boolean holdsObjects) {}

    /// Zeroes the timestamps of soft references and jars in an archive, and updates its checksums.
    /// The soft references' timestamps are the only bytes that differ between two archives built
    /// from the same classes.
    private static void clearTimestamps(Path file) throws IOException {
        var archive = ByteBuffer.wrap(Files.readAllBytes(file)).order(ByteOrder.LITTLE_ENDIAN);
        var headerSize = archive.getInt(HEADER_SIZE);
        var regions = regions(archive, headerSize);
        var times =
                referenceTimePositions(
                        archive, regions.stream().filter(Region::holdsObjects).toList());
        var jars = jarTimePositions(archive, regions, file.toAbsolutePath().getParent());
        if (times.isEmpty()
                || jars.isEmpty()
                || headerCrc(archive, headerSize) != archive.getInt(HEADER_CRC)) {
            System.err.println(
                    "warning: this JDK writes "
                            + file.getFileName()
                            + " in an unknown format, so its timestamps were not cleared: the build"
                            + " is not reproducible, and a copy of the unpacked binary with"
                            + " different file times will start slowly");
            return;
        }
        times.forEach(position -> archive.putLong(position, 0));
        for (var position : jars) {
            archive.put(position + CHECKS_TIME_OF_JAR, (byte) 0);
            archive.putLong(position, 0);
        }
        for (var region : regions) {
            archive.putInt(region.crcAt(), crc(archive, region.from(), region.length()));
        }
        archive.putInt(HEADER_CRC, headerCrc(archive, headerSize));
        Files.write(file, archive.array());
    }

    private static int headerCrc(ByteBuffer archive, int headerSize) {
        return crc(archive, HEADER_CHECKED, headerSize - HEADER_CHECKED);
    }

    /// Returns the positions of the jars' modification times, or an empty list unless all are
    /// found. The JVM rejects the archive if a jar's time differs. The size, which it also checks,
    /// is kept.
    private static List<Integer> jarTimePositions(
            ByteBuffer archive, List<Region> regions, Path image) throws IOException {
        var found = new ArrayList<Integer>();
        for (var name : JARS) {
            var jar = image.resolve(name);
            var modified = Files.getLastModifiedTime(jar).to(TimeUnit.SECONDS);
            var size = Files.size(jar);
            var positions = longsBetween(archive, regions, modified, modified);
            positions.removeIf(
                    at ->
                            archive.getLong(at + SIZE_OF_JAR) != size
                                    || archive.get(at + CHECKS_TIME_OF_JAR) != 1);
            if (positions.size() != 1) {
                return List.of();
            }
            found.addAll(positions);
        }
        return found;
    }

    /// Returns the archive's regions. Entries of the region table are recognized by their valid
    /// checksum.
    private static List<Region> regions(ByteBuffer archive, int headerSize) {
        var found = new ArrayList<Region>();
        for (var at = Long.BYTES; at + REGION_USED + Long.BYTES <= headerSize; at += Long.BYTES) {
            var from = archive.getLong(at + REGION_OFFSET);
            var length = archive.getLong(at + REGION_USED);
            var isInside =
                    from >= headerSize
                            && length > 0
                            && length < archive.capacity()
                            && from <= archive.capacity() - length;
            if (isInside && crc(archive, (int) from, (int) length) == archive.getInt(at)) {
                var holdsObjects = archive.getInt(at + REGION_HOLDS_OBJECTS) == 1;
                found.add(new Region(at, (int) from, (int) length, holdsObjects));
            }
        }
        return found;
    }

    /// Returns the positions of recent soft reference timestamps and of the static field that holds
    /// the time of the last garbage collection. Returns an empty list if they cannot be identified
    /// unambiguously.
    private static List<Integer> referenceTimePositions(ByteBuffer archive, List<Region> regions) {
        var now = System.nanoTime() / 1_000_000;
        var candidates = longsBetween(archive, regions, now - RECENT_MS, now);
        var byHeader = new HashMap<Long, List<Integer>>();
        for (var at : candidates) {
            // Match objects that are neither locked nor hashed and whose link fields are null.
            if (archive.getInt(at - TIME_IN_REFERENCE) == 1
                    && archive.getLong(at - Long.BYTES) == 0) {
                byHeader.computeIfAbsent(
                                archive.getLong(at - TIME_IN_REFERENCE), _ -> new ArrayList<>())
                        .add(at);
            }
        }
        // String hashes occasionally look like timestamps. The header identifies the class, so keep
        // only classes for which most instances matched.
        byHeader.entrySet()
                .removeIf(
                        entry ->
                                2 * entry.getValue().size()
                                        <= longsBetween(
                                                        archive,
                                                        regions,
                                                        entry.getKey(),
                                                        entry.getKey())
                                                .size());
        var largest =
                byHeader.entrySet().stream()
                        .max(Comparator.comparing(entry -> entry.getValue().size()));
        if (largest.isEmpty()) {
            return List.of();
        }
        // The largest group is SoftReference itself. Values older than all of its timestamps, or
        // newer than the last collection, are false matches.
        var first = largest.get().getValue().stream().mapToLong(archive::getLong).min().getAsLong();
        var softReference = (largest.get().getKey() >>> CLASS_IN_HEADER) << CLASS_ALIGNMENT;
        var timePositions = longsBetween(archive, regions, first, now);
        byHeader.values().forEach(timePositions::removeAll);
        timePositions.removeIf(at -> !isInMirror(archive, at, softReference));
        if (timePositions.size() != 1) {
            return List.of();
        }
        var last = archive.getLong(timePositions.getFirst());
        for (var found : byHeader.values()) {
            for (var at : found) {
                if (archive.getLong(at) >= first && archive.getLong(at) <= last) {
                    timePositions.add(at);
                }
            }
        }
        return timePositions;
    }

    /// Returns whether `at` is inside the `Class` object of `type`, in which the static fields
    /// follow the class pointer.
    private static boolean isInMirror(ByteBuffer archive, int at, long type) {
        for (var before = at - Long.BYTES; before >= at - MIRROR_BYTES; before -= Long.BYTES) {
            if ((archive.getLong(before) & 0xffffffffL) == type) {
                return true;
            }
        }
        return false;
    }

    private static List<Integer> longsBetween(
            ByteBuffer archive, List<Region> regions, long first, long last) {
        var found = new ArrayList<Integer>();
        for (var region : regions) {
            var end = region.from() + region.length() - Long.BYTES;
            for (var at = region.from() + TIME_IN_REFERENCE; at <= end; at += Long.BYTES) {
                var value = archive.getLong(at);
                if (value >= first && value <= last) {
                    found.add(at);
                }
            }
        }
        return found;
    }

    private static int crc(ByteBuffer archive, int from, int length) {
        var crc = new CRC32();
        crc.update(archive.array(), from, length);
        return (int) crc.getValue();
    }
}
