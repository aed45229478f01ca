// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

/// Validates keys. A key can come from a stored object, so it must not lead out of its location.
final class StoreKeys {

    private StoreKeys() {}

    static boolean isValid(String key) {
        for (var name : key.split("/", -1)) {
            if (name.isEmpty() || name.equals(".") || name.equals("..")) {
                return false;
            }
        }
        return key.chars().noneMatch(c -> c == '\\' || Character.isISOControl(c));
    }

    static String checkKey(String key) {
        if (!isValid(key)) {
            throw new IllegalArgumentException("invalid object key '" + key + "'");
        }
        return key;
    }

    static String checkPrefix(String prefix) {
        if (!prefix.isEmpty()
                && !(prefix.endsWith("/") && isValid(prefix.substring(0, prefix.length() - 1)))) {
            throw new IllegalArgumentException(
                    "invalid key prefix '" + prefix + "': it must be empty, or a key and a slash");
        }
        return prefix;
    }
}
