// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.config;

import dev.weir.address.HostPort;
import dev.weir.address.VoterConfig;
import dev.weir.common.config.Secret;

import org.apache.kafka.common.security.ssl.SslPrincipalMapper;

import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The type of a configuration value: a parser that validates the text, and a description of the
/// valid values.
///
/// @param <T> the type of the parsed value
/// @param name the type's name in the documentation, such as `int` or `address`
/// @param range a human-readable description of the valid values
/// @param parser parses a value; throws [IllegalArgumentException] with the reason if it is invalid
public record ConfigValueType<T>(String name, String range, Function<String, T> parser) {

    private static final String SECRET = "secret";
    private static final int MAX_LIST_ITEMS = 100;
    private static final Pattern WORD = Pattern.compile("[!-~]{1,255}");
    private static final Pattern HTTP_ADDRESS =
            Pattern.compile(
                    "https?://([^\\s/@?#]+@)?(\\[[0-9a-f:.]+]|[^\\s/@:?#]+)(:\\d{1,5})?(/[^\\s?#]*)?");
    private static final Pattern KEY_SET_ADDRESS =
            Pattern.compile(
                    "(https://[^/@?#]+|http://(localhost|127\\.0\\.0\\.1|\\[::1])(:[0-9]+)?|file:(//)?)/(?!/)[!-~]*");
    private static final Pattern FIRST_MAPPING_RULE = Pattern.compile("DEFAULT|RULE:.*/.*/");
    private static final Pattern UUID_TEXT =
            Pattern.compile("[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}");

    /// Returns whether values of this type are [Secret]s, which are never returned or logged.
    public boolean isSecret() {
        return name.equals(SECRET);
    }

    /// Returns a type that parses like `plain` and wraps the result in a [Secret]. A parse error
    /// has a fixed message and no cause, because the parser's own message may quote its input.
    static <T> ConfigValueType<Secret<T>> secret(ConfigValueType<T> plain) {
        return new ConfigValueType<>(
                SECRET,
                plain.range(),
                text -> {
                    try {
                        return new Secret<>(plain.parser().apply(text));
                    } catch (IllegalArgumentException _) {
                        throw new IllegalArgumentException("the value is not valid");
                    }
                });
    }

    /// Returns the type of an `int` from `min` to `max`, both inclusive.
    static ConfigValueType<Integer> integer(int min, int max) {
        return new ConfigValueType<>("int", range(min, max), text -> (int) number(text, min, max));
    }

    /// Returns the type of a `long` from `min` to `max`, both inclusive.
    static ConfigValueType<Long> longInteger(long min, long max) {
        return new ConfigValueType<>("long", range(min, max), text -> number(text, min, max));
    }

    static ConfigValueType<Boolean> bool() {
        return new ConfigValueType<>(
                "boolean",
                "`true` or `false`",
                text ->
                        switch (text) {
                            case "true" -> true;
                            case "false" -> false;
                            default ->
                                    throw new IllegalArgumentException(
                                            "it is neither true nor false");
                        });
    }

    static ConfigValueType<String> principalMappingRules() {
        return new ConfigValueType<>(
                "string",
                "`RULE:pattern/replacement/[LU]` or `DEFAULT`, separated by commas",
                text -> {
                    if (!FIRST_MAPPING_RULE.matcher(text).lookingAt()) {
                        throw new IllegalArgumentException("it does not begin with a rule");
                    }
                    var _ = SslPrincipalMapper.fromRules(text);
                    return text;
                });
    }

    static ConfigValueType<HostPort> address() {
        return new ConfigValueType<>("address", "`HOST:PORT`, IPv6 in brackets", HostPort::parse);
    }

    static ConfigValueType<List<HostPort>> addresses() {
        return new ConfigValueType<>(
                "list",
                "`HOST:PORT`, separated by commas",
                text ->
                        Stream.of(text.split(",", -1))
                                .map(String::strip)
                                .map(HostPort::parse)
                                .toList());
    }

    static ConfigValueType<List<InitialNode>> initialNodes() {
        return new ConfigValueType<>(
                "list",
                "`ID@HOST` or `ID@HOST:PORT`, separated by commas",
                text -> InitialNode.parseAll(items(text)));
    }

    static ConfigValueType<List<VoterConfig>> voters() {
        return new ConfigValueType<>(
                "list",
                "`ID@HOST:PORT:DIRECTORY_ID`, separated by commas",
                ConfigValueType::parseVoters);
    }

    /// Returns the type of an HTTP or HTTPS URL, with or without a path.
    static ConfigValueType<URI> httpAddress() {
        var range = "`http://HOST:PORT` or `https://USER:PASSWORD@HOST/PATH`";
        return new ConfigValueType<>(
                "address",
                range,
                text -> {
                    if (!HTTP_ADDRESS.matcher(text).matches()) {
                        throw new IllegalArgumentException("it is not " + range.replace("`", ""));
                    }
                    return URI.create(text);
                });
    }

    static ConfigValueType<String> word() {
        var range = "1 to 255 printable ASCII characters without spaces";
        return new ConfigValueType<>(
                "string",
                range,
                text -> {
                    if (!WORD.matcher(text).matches()) {
                        throw new IllegalArgumentException("it is not " + range);
                    }
                    return text;
                });
    }

    static ConfigValueType<List<String>> words() {
        var word = word();
        return new ConfigValueType<>(
                "list",
                "values without spaces, separated by commas",
                text -> items(text).stream().map(word.parser()).toList());
    }

    /// Returns the type of an address whose content cannot be forged on the network.
    static ConfigValueType<URI> keySetAddress() {
        var range =
                "an `https:` or `file:` URL, or an `http:` URL on loopback, without a user name";
        return new ConfigValueType<>(
                "address",
                range,
                text -> {
                    if (!KEY_SET_ADDRESS.matcher(text).matches()) {
                        throw new IllegalArgumentException("it is not " + range.replace("`", ""));
                    }
                    return URI.create(text);
                });
    }

    /// Returns the type of a comma-separated list of host names without ports.
    static ConfigValueType<List<String>> hosts() {
        return new ConfigValueType<>(
                "list",
                "host names, separated by commas",
                text ->
                        items(text).stream()
                                .map(host -> new HostPort(host, 1).host().toLowerCase(Locale.ROOT))
                                .toList());
    }

    static ConfigValueType<List<AddressRange>> addressRanges() {
        return new ConfigValueType<>(
                "list",
                "IP addresses or CIDR ranges, separated by commas",
                text -> items(text).stream().map(AddressRange::parse).toList());
    }

    static ConfigValueType<Path> directory() {
        return new ConfigValueType<>("path", "a directory", ConfigValueType::parseDirectory);
    }

    static ConfigValueType<List<Path>> directories() {
        return new ConfigValueType<>(
                "list",
                "directories, separated by commas",
                text -> items(text).stream().map(ConfigValueType::parseDirectory).toList());
    }

    static ConfigValueType<UUID> uuid() {
        var range = "a UUID: 8-4-4-4-12 hexadecimal digits";
        return new ConfigValueType<>(
                "uuid",
                range,
                text -> {
                    if (!UUID_TEXT.matcher(text).matches()) {
                        throw new IllegalArgumentException("it is not " + range);
                    }
                    return UUID.fromString(text);
                });
    }

    static <E extends Enum<E>> ConfigValueType<E> choice(Class<E> values) {
        var byName = new TreeMap<String, E>();
        for (var value : values.getEnumConstants()) {
            byName.put(value.name().toLowerCase(Locale.ROOT), value);
        }
        var range = "one of `" + String.join("`, `", byName.keySet()) + "`";
        return new ConfigValueType<>(
                "choice",
                range,
                text -> {
                    var value = byName.get(text);
                    if (value == null) {
                        throw new IllegalArgumentException("it is not " + range.replace("`", ""));
                    }
                    return value;
                });
    }

    /// Returns the type of a set of listeners. `true` stands for all, and `false` for none.
    static ConfigValueType<Set<Listener>> listeners() {
        var one = choice(Listener.class);
        return new ConfigValueType<>(
                "list",
                "`client`, `internal`, `quorum`, `metrics` and `console`, separated by commas;"
                        + " `true` for all; `false` for none",
                text ->
                        switch (text) {
                            case "true" -> Set.of(Listener.values());
                            case "false" -> Set.of();
                            default -> Set.copyOf(items(text).stream().map(one.parser()).toList());
                        });
    }

    /// Returns the type of a comma-separated list of `LOGGER=LEVEL` pairs.
    static ConfigValueType<Map<String, LoggingLevel>> levels() {
        var level = choice(LoggingLevel.class);
        return new ConfigValueType<>(
                "list",
                "`LOGGER=LEVEL`, separated by commas; " + level.range(),
                text -> {
                    var levels = new TreeMap<String, LoggingLevel>();
                    for (var item : items(text)) {
                        var equals = item.indexOf('=');
                        if (equals < 1) {
                            throw new IllegalArgumentException("it is not LOGGER=LEVEL");
                        }
                        levels.put(
                                item.substring(0, equals),
                                level.parser().apply(item.substring(equals + 1)));
                    }
                    return Map.copyOf(levels);
                });
    }

    private static List<VoterConfig> parseVoters(String text) {
        var voters = new ArrayList<VoterConfig>();
        var ids = new HashSet<Integer>();
        for (var item : items(text)) {
            var voter = VoterConfig.parse(item);
            if (!ids.add(voter.nodeId())) {
                throw new IllegalArgumentException("node " + voter.nodeId() + " is listed twice");
            }
            voters.add(voter);
        }
        if (voters.isEmpty()) {
            throw new IllegalArgumentException("the list of voters is empty");
        }
        for (var voter : voters) {
            if (voter.directoryId() == null && voters.size() > 1) {
                throw new IllegalArgumentException(
                        "voter %s has no directory id, which 'weir format' prints"
                                .formatted(voter));
            }
        }
        return List.copyOf(voters);
    }

    private static Path parseDirectory(String text) {
        if (text.isEmpty() || text.indexOf('\0') >= 0) {
            throw new IllegalArgumentException("it is not a path");
        }
        return Path.of(text).normalize();
    }

    private static List<String> items(String text) {
        if (text.isBlank()) {
            return List.of();
        }
        var items = text.split(",", MAX_LIST_ITEMS + 1);
        if (items.length > MAX_LIST_ITEMS) {
            throw new IllegalArgumentException("it has more than " + MAX_LIST_ITEMS + " items");
        }
        return Arrays.stream(items).map(String::strip).toList();
    }

    private static long number(String text, long min, long max) {
        long value;
        try {
            value = Long.parseLong(text);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("it is not a whole number", e);
        }
        if (value < min || value > max) {
            throw new IllegalArgumentException("it is not in " + range(min, max));
        }
        return value;
    }

    private static String range(long min, long max) {
        return min + ".." + (max == Long.MAX_VALUE ? "2^63-1" : String.valueOf(max));
    }
}
