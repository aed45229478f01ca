// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.config;

import dev.weir.common.config.NameSuggester;
import dev.weir.common.text.TextEscaper;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// Reads configuration keys from environment variables: `WEIR_NODE_ID` sets `node.id`.
public final class ConfigEnvironment {

    private static final String PREFIX = "WEIR_";

    /// The variables of the launcher and the command line, which are not configuration keys.
    private static final Set<String> PROCESS_VARIABLES =
            Set.of(
                    "WEIR_BOOTSTRAP",
                    "WEIR_CA_BUNDLE",
                    "WEIR_CACHE_DIR",
                    "WEIR_DEBUG",
                    "WEIR_HEAP",
                    "WEIR_JVM_OPTS",
                    "WEIR_KEY_STORE_PASSWORD",
                    "WEIR_LOG_LEVEL",
                    "WEIR_PROFILE",
                    "WEIR_SHARED_DIR");

    /// Matches `NAME=value` for the variables that Kubernetes sets in every pod of a namespace that
    /// has a service named `weir` or `weir-*`.
    private static final Pattern SERVICE_LINK =
            Pattern.compile(
                    "\\w+_(SERVICE_HOST=|SERVICE_PORT(_\\w+)?=|PORT=(tcp|udp|sctp)://"
                            + "|PORT_\\d+_(TCP|UDP|SCTP)(_PROTO|_PORT|_ADDR)?=)");

    /// Matches the options that set the heap size. It mirrors the check in `launch.sh`.
    private static final Pattern HEAP_SIZES = Pattern.compile("-Xm[sx]|HeapSize=|RAMPercentage=");

    private ConfigEnvironment() {}

    /// Returns whether `WEIR_JVM_OPTS` sets a heap size, which takes precedence over `WEIR_HEAP`.
    public static boolean hasHeapOption(Map<String, String> environment) {
        return HEAP_SIZES.matcher(environment.getOrDefault("WEIR_JVM_OPTS", "")).find();
    }

    /// Returns the names of the keys that an environment sets.
    ///
    /// @throws ConfigException if a variable with Weir's prefix is unknown
    public static Set<String> keysOf(Map<String, String> environment) {
        return read(environment).keySet();
    }

    /// Returns the name of the variable that sets a key.
    public static String variableOf(String key) {
        return PREFIX + key.toUpperCase(Locale.ROOT).replace('.', '_').replace('-', '_');
    }

    /// Returns whether a node would interpret or reject this variable as a configuration key. An
    /// empty variable counts as unset.
    public static boolean isSetting(String variable, String value) {
        return variable.startsWith(PREFIX)
                && !value.isBlank()
                && !PROCESS_VARIABLES.contains(variable)
                && !SERVICE_LINK.matcher(variable + "=" + value).lookingAt();
    }

    /// Returns the entries that an environment sets, by key.
    ///
    /// @throws ConfigException if a variable with Weir's prefix is unknown
    static Map<String, ConfigEntry> read(Map<String, String> environment) {
        var entries = new LinkedHashMap<String, ConfigEntry>();
        var settings = new TreeMap<>(environment);
        settings.entrySet().removeIf(each -> !isSetting(each.getKey(), each.getValue()));
        var keys = keysByVariable();
        settings.forEach(
                (variable, value) -> {
                    var key = keys.get(variable);
                    if (key == null) {
                        throw unknown(variable, keys.keySet());
                    }
                    entries.put(key, new ConfigEntry(value.strip(), variable));
                });
        return entries;
    }

    /// Returns the machine's name without a DNS lookup, or an empty string if it is unknown.
    static String hostName(Map<String, String> environment) {
        var exported = environment.get("HOSTNAME");
        try {
            return exported != null
                    ? exported
                    : Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
        } catch (IOException _) {
            return "";
        }
    }

    private static Map<String, String> keysByVariable() {
        var keys = new TreeMap<String, String>();
        BrokerConfig.keyNames().forEach(key -> keys.put(variableOf(key), key));
        return keys;
    }

    private static ConfigException unknown(String variable, Set<String> keyVariables) {
        var known = new ArrayList<>(keyVariables);
        known.addAll(PROCESS_VARIABLES);
        // The common prefix would make unrelated short names look similar.
        known.replaceAll(name -> name.substring(PREFIX.length()));
        var remedy =
                NameSuggester.suggest(variable.substring(PREFIX.length()), known)
                        .map(near -> "did you mean " + PREFIX + near + "?")
                        .orElse(
                                "unset it, or see docs/reference/configuration.md for the valid"
                                        + " names");
        return new ConfigException(
                "unknown environment variable %s: %s"
                        .formatted(TextEscaper.quote(variable), remedy));
    }
}
