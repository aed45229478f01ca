// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.format;

/// The kinds of objects in a partition's remote log.
public enum ObjectKind {
    DATA("data/"),
    PAGE("page/"),
    MANIFEST("manifest/");

    private final String directory;

    ObjectKind(String directory) {
        this.directory = directory;
    }

    String directory() {
        return directory;
    }
}
