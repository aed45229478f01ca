// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.config;

import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;

/// The text form: `key=value` lines in UTF-8, comments from `#` at a line's start, blank lines.
///
/// Stricter than `java.util.Properties`, which it resembles: no escapes, no continued lines, no
/// other separators, and a key only once, so that what an operator reads is what the node gets.
final class ConfigFile {

    private static final long SIZE_MAX = 1024 * 1024;

    /// Some editors begin a file with it.
    private static final String BYTE_ORDER_MARK = "\uFEFF";

    private static final Pattern QUOTED = Pattern.compile("(['\"]).*\\1");
    private static final Pattern REPLACED_BY_SHELLS = Pattern.compile("~(/.*)?|.*\\$[A-Za-z{].*");
    private static final Pattern COMMENTED = Pattern.compile(".*\\s#.*");

    /// Matches a line that begins with `key value` or `key: value`. If the value contains `=`, its
    /// first part would be quoted in an error as an unknown key, and it may be a secret.
    private static final Pattern OTHER_SEPARATOR = Pattern.compile("[^=:\\s]*+(:|\\s++[^=])");

    private ConfigFile() {}

    /// @param text the value as written, without blanks around it
    /// @param line counted from 1
    record Entry(String text, int line) {}

    /// Reads the file's entries in their order.
    ///
    /// @throws ConfigException when it cannot be read or a line is malformed
    static Map<String, Entry> read(Path file) {
        if (Files.isDirectory(file)) {
            throw new ConfigException(at(file) + ": is a directory: name the file in it");
        }
        try {
            if (Files.size(file) > SIZE_MAX) {
                throw new ConfigException(
                        at(file) + ": larger than " + SIZE_MAX + " bytes: name another");
            }
            return parse(Files.readString(file), file);
        } catch (CharacterCodingException e) {
            throw new ConfigException(at(file) + ": not UTF-8 text: save it as UTF-8", e);
        } catch (NoSuchFileException e) {
            throw new ConfigException(at(file) + ": there is no such file: name another", e);
        } catch (IOException e) {
            throw new ConfigException(
                    at(file)
                            + ": cannot be read: "
                            + Escape.controls(e.toString())
                            + ": check its permissions",
                    e);
        }
    }

    private static Map<String, Entry> parse(String content, Path file) {
        var entries = new LinkedHashMap<String, Entry>();
        var number = 0;
        var plain = content.startsWith(BYTE_ORDER_MARK) ? content.substring(1) : content;
        for (var line : plain.lines().toList()) {
            number++;
            var text = line.strip();
            if (text.isEmpty() || text.startsWith("#")) {
                continue;
            }
            var equals = text.indexOf('=');
            if (equals < 1 || OTHER_SEPARATOR.matcher(text).lookingAt()) {
                throw new ConfigException(
                        at(file, number)
                                + ": not a line of the form key=value: correct it, or put # before"
                                + " it");
            }
            var key = text.substring(0, equals).strip();
            var earlier = entries.get(key);
            if (earlier != null) {
                throw new ConfigException(
                        "%s: %s is set twice, first in line %d: keep one of them"
                                .formatted(at(file, number), Escape.quote(key), earlier.line()));
            }
            var value = text.substring(equals + 1).strip();
            checkHabits(value, at(file, number) + ": " + Escape.quote(key));
            entries.put(key, new Entry(value, number));
        }
        return entries;
    }

    /// What shells and other formats give a meaning is no part of a value that somebody means, and
    /// a directory called `~` invites `rm -rf ~`.
    private static void checkHabits(String value, String where) {
        if (QUOTED.matcher(value).matches()) {
            throw new ConfigException(
                    where + ": the quotes would be part of the value: leave them out");
        }
        if (REPLACED_BY_SHELLS.matcher(value).matches()) {
            throw new ConfigException(
                    where
                            + ": ~ and variables are not replaced here: write out what they stand"
                            + " for");
        }
        if (COMMENTED.matcher(value).matches()) {
            throw new ConfigException(
                    where
                            + ": the comment would be part of the value: put it on a line of its"
                            + " own");
        }
    }

    static String at(Path file) {
        return Escape.controls(file.toString());
    }

    static String at(Path file, int line) {
        return at(file) + ":" + line;
    }
}
