// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.config;

import dev.weir.common.text.TextEscaper;

import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;

/// Parses a node's configuration file: UTF-8 text with `key=value` lines, blank lines, and comment
/// lines that start with `#`.
///
/// The syntax is stricter than that of `java.util.Properties`, so that each line means what it
/// appears to: there are no escapes, continuation lines, other separators or duplicate keys.
final class ConfigFile {

    private static final long MAX_FILE_BYTES = 1024 * 1024;

    /// Some editors write a byte order mark at the start of a file.
    private static final String BYTE_ORDER_MARK = "\uFEFF";

    private static final Pattern QUOTED = Pattern.compile("(['\"]).*\\1");
    private static final Pattern SHELL_EXPANSION = Pattern.compile("~(/.*)?|.*\\$[A-Za-z{].*");
    private static final Pattern TRAILING_COMMENT = Pattern.compile(".*\\s#.*");

    /// Matches a line that begins with `key value` or `key: value`. If the value contains `=`, its
    /// first part would be quoted in an error as an unknown key, and it may be a secret.
    private static final Pattern OTHER_SEPARATOR = Pattern.compile("[^=:\\s]*+(:|\\s++[^=])");

    private ConfigFile() {}

    /// Returns the file's entries in file order.
    ///
    /// @throws ConfigException if the file cannot be read or a line is malformed
    static Map<String, ConfigEntry> read(Path file) {
        if (Files.isDirectory(file)) {
            throw new ConfigException(
                    location(file) + ": is a directory: specify the configuration file in it");
        }
        try {
            if (Files.size(file) > MAX_FILE_BYTES) {
                throw new ConfigException(
                        location(file)
                                + ": larger than "
                                + MAX_FILE_BYTES
                                + " bytes: check that this is the configuration file");
            }
            return parse(Files.readString(file), file);
        } catch (CharacterCodingException e) {
            throw new ConfigException(location(file) + ": not UTF-8 text: save it as UTF-8", e);
        } catch (NoSuchFileException e) {
            throw new ConfigException(location(file) + ": no such file: check the path", e);
        } catch (IOException e) {
            throw new ConfigException(
                    location(file)
                            + ": cannot be read: "
                            + TextEscaper.controls(e.toString())
                            + ": check its permissions",
                    e);
        }
    }

    private static Map<String, ConfigEntry> parse(String content, Path file) {
        var entries = new LinkedHashMap<String, ConfigEntry>();
        var lineNumbers = new HashMap<String, Integer>();
        var directory = file.toAbsolutePath().resolveSibling("").normalize();
        var lineNumber = 0;
        var plain = content.startsWith(BYTE_ORDER_MARK) ? content.substring(1) : content;
        for (var line : plain.lines().toList()) {
            lineNumber++;
            var text = line.strip();
            if (text.isEmpty() || text.startsWith("#")) {
                continue;
            }
            var equals = text.indexOf('=');
            if (equals < 1 || OTHER_SEPARATOR.matcher(text).lookingAt()) {
                throw new ConfigException(
                        location(file, lineNumber)
                                + ": not a line of the form key=value: correct it, or comment it"
                                + " out with #");
            }
            var key = text.substring(0, equals).strip();
            var previous = lineNumbers.put(key, lineNumber);
            if (previous != null) {
                throw new ConfigException(
                        "%s: %s is set twice, first in line %d: keep one of them"
                                .formatted(
                                        location(file, lineNumber),
                                        TextEscaper.quote(key),
                                        previous));
            }
            var value = text.substring(equals + 1).strip();
            rejectShellSyntax(value, location(file, lineNumber) + ": " + TextEscaper.quote(key));
            entries.put(key, new ConfigEntry(value, location(file, lineNumber), directory));
        }
        return entries;
    }

    /// Rejects quotes, `~`, variables and trailing comments. They would be taken literally, which
    /// is never intended, and a directory named `~` invites `rm -rf ~`.
    private static void rejectShellSyntax(String value, String location) {
        if (QUOTED.matcher(value).matches()) {
            throw new ConfigException(
                    location + ": the quotes would be part of the value: remove them");
        }
        if (SHELL_EXPANSION.matcher(value).matches()) {
            throw new ConfigException(
                    location + ": ~ and variables are not expanded: write out the full value");
        }
        if (TRAILING_COMMENT.matcher(value).matches()) {
            throw new ConfigException(
                    location
                            + ": the comment would be part of the value: put it on a line of its"
                            + " own");
        }
    }

    static String location(Path file) {
        return TextEscaper.controls(file.toString());
    }

    private static String location(Path file, int line) {
        return location(file) + ":" + line;
    }
}
