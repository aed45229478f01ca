// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/// What an address asks for, behind its question mark.
record QueryParameters(Map<String, String> values) {

    static QueryParameters of(URI uri) {
        var values = new HashMap<String, String>();
        var query = uri.getRawQuery();
        if (query != null) {
            for (var each : query.split("&", -1)) {
                var parts = each.split("=", 2);
                values.put(decode(parts[0]), parts.length == 1 ? "" : decode(parts[1]));
            }
        }
        return new QueryParameters(values);
    }

    private static String decode(String encoded) {
        return URLDecoder.decode(encoded, StandardCharsets.UTF_8);
    }

    /// Empty if it is not there.
    String get(String name) {
        return values.getOrDefault(name, "");
    }
}
