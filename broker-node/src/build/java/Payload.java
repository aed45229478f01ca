// SPDX-License-Identifier: Apache-2.0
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

/// Prepares what goes into the one-file program. Run from its source by pack.sh.
///
/// - `merge DIRECTORY TARGET NATIVE`: puts the directory's jars into the jar TARGET, and their
///   native libraries as files into the directory NATIVE, but for those of other platforms.
/// - `settle CACHE..`: takes times out of AOT caches: those of the build machine's clock, so that
///   two builds make the same bytes, and those of the jars, so that a copy with other times is as
///   good.
final class Payload {

    private static final LocalDateTime ENTRY_TIME = LocalDateTime.of(2026, 1, 1, 0, 0);

    private Payload() {}

    public static void main(String[] args) throws IOException {
        switch (args[0]) {
            case "merge" -> merge(Path.of(args[1]), Path.of(args[2]), Path.of(args[3]));
            case "settle" -> {
                for (var cache : Arrays.asList(args).subList(1, args.length)) {
                    clearTimestamps(Path.of(cache));
                }
            }
            default -> throw new IllegalArgumentException(args[0]);
        }
    }

    // ---- jars

    private static final String SERVICES = "META-INF/services/";
    private static final String VERSIONS = "META-INF/versions/";

    /// Names that libraries share, each with a text of its own.
    private static final List<String> LEGAL_FILE_PREFIXES =
            List.of("LICENSE", "NOTICE", "DEPENDENCIES", "COPYING");

    /// Puts all libraries into one jar. The JVM keeps a table of the jars that it has open, by
    /// their inodes: with sixty of them its shape depends on the build machine's file system, and
    /// from there on a cache does too.
    private static void merge(Path libraries, Path target, Path natives) throws IOException {
        List<Path> jars;
        try (var files = Files.list(libraries)) {
            jars = files.filter(file -> file.toString().endsWith(".jar")).sorted().toList();
        }
        var merged = new TreeMap<String, byte[]>();
        for (var jar : jars) {
            entriesOf(jar).forEach((name, bytes) -> add(merged, name, bytes, jar));
        }
        moveNatives(merged, natives);
        OldClasses.addStackMaps(merged);
        try (var out = new ZipOutputStream(Files.newOutputStream(target))) {
            for (var entry : merged.entrySet()) {
                var zipEntry = new ZipEntry(entry.getKey());
                zipEntry.setTimeLocal(ENTRY_TIME);
                out.putNextEntry(zipEntry);
                out.write(entry.getValue());
            }
        }
    }

    /// In a jar they would be copied into the temporary directory at each start, and that may be a
    /// file system from which nothing can be run.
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
            throw new IllegalStateException(name + " is in " + jar + " and in another library");
        }
    }

    /// What this program needs of a jar, as the JVM of this version would see it.
    private static Map<String, byte[]> entriesOf(Path file) throws IOException {
        var entries = new TreeMap<String, byte[]>();
        try (var jar = new JarFile(file.toFile(), false, ZipFile.OPEN_READ, Runtime.version())) {
            for (var entry : (Iterable<JarEntry>) jar.versionedStream()::iterator) {
                var name = entry.getName();
                if (!entry.isDirectory() && isWanted(name)) {
                    try (var in = jar.getInputStream(entry)) {
                        entries.put(nameOf(name, file), in.readAllBytes());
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
                        || name.endsWith("module-info.class")
                        || name.startsWith(VERSIONS)
                        || name.matches("META-INF/[^/]*\\.(SF|RSA|DSA|EC)");
        return !isJarMetadata && !isForeignLibrary(name);
    }

    private static String nameOf(String name, Path jar) {
        var file = name.substring(name.lastIndexOf('/') + 1).toUpperCase(Locale.ROOT);
        return LEGAL_FILE_PREFIXES.stream().anyMatch(file::startsWith) && !file.endsWith(".CLASS")
                ? "META-INF/legal/" + jar.getFileName() + "/" + name
                : name;
    }

    /// Native libraries name their platform in many ways; what is kept is Linux with glibc on
    /// x86-64.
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
        var isAmd64 = path.contains("x86_64") || path.contains("amd64");
        return !isAmd64
                || List.of("freebsd", "musl", "android", "sunos", "aix").stream()
                        .anyMatch(path::contains);
    }

    // ---- caches

    /// Offsets in an archive's header and in each entry of its table of regions, as JDK 25 has
    /// them. An archive that does not have them is left as it is.
    private static final int HEADER_CRC = 4;

    private static final int HEADER_SIZE = 12;
    private static final int HEADER_CHECKED = 16;
    private static final int REGION_HOLDS_OBJECTS = 0x0c;
    private static final int REGION_OFFSET = 0x18;
    private static final int REGION_USED = 0x28;

    /// A soft reference begins with its object header and holds, this far behind, the time at which
    /// it was last used: milliseconds of the machine's monotonic clock.
    private static final int TIME_IN_REFERENCE = 24;

    private static final List<String> JARS =
            List.of("app.jar", "lib/weir.jar", "lib/libraries.jar");

    private static final long RECENT_MS = 10 * 60 * 1000;

    /// With compact object headers a header's upper bits say where the class is, in units of 1 KiB
    /// from an address that is a multiple of 4 GiB.
    private static final int CLASS_IN_HEADER = 42;

    private static final int CLASS_ALIGNMENT = 10;
    private static final int MIRROR_BYTES = 160;

    /// What an archive says of each of its jars: when it was modified, in seconds, and behind that
    /// its size; this far before it, whether the JVM compares the time.
    private static final int CHECKS_TIME_OF_JAR = -16;

    private static final int SIZE_OF_JAR = 8;

    /// A part of the archive that has its own checksum.
    private record Region(int crcAt, int from, int length, boolean holdsObjects) {}

    /// The only bytes that differ between two archives made of the same classes are the times in
    /// the soft references among their objects. They become zero, and the checksums follow.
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
                            + " in a form that is not"
                            + " known: another build will not give the same bytes, and a copy of"
                            + " the unpacked program with other file times starts slowly");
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

    /// The times of the jars that the archive was made from; empty unless all are found. The JVM
    /// refuses the archive when a jar has another time. The size, which it compares too, stays.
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

    /// The archive's regions. The table's entries are found by what they say: a right checksum.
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

    /// Where soft references hold a time of the last minutes, and the one place where their class
    /// holds the time of the last collection; empty when that is not clear.
    private static List<Integer> referenceTimePositions(ByteBuffer archive, List<Region> regions) {
        var now = System.nanoTime() / 1_000_000;
        var candidates = longsBetween(archive, regions, now - RECENT_MS, now);
        var byHeader = new HashMap<Long, List<Integer>>();
        for (var at : candidates) {
            // An object that nobody locked or hashed, whose links are null.
            if (archive.getInt(at - TIME_IN_REFERENCE) == 1
                    && archive.getLong(at - Long.BYTES) == 0) {
                byHeader.computeIfAbsent(
                                archive.getLong(at - TIME_IN_REFERENCE), _ -> new ArrayList<>())
                        .add(at);
            }
        }
        // The header names the class, and all of a class are soft references or none is: hashes of
        // strings look like times too, now and then.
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
        // Most are of the class itself; what is older than all of these, or later than the last
        // collection, only looks like a time.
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

    /// Whether a class is named shortly before: its statics follow its address.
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
