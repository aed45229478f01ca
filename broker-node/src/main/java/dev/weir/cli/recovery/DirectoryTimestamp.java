// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.recovery;

import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/// Formats a timestamp for use in a directory name. Repair commands move files to such directories.
final class DirectoryTimestamp {
    private static final DateTimeFormatter FORMAT =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss.SSS'Z'", Locale.ROOT);

    private DirectoryTimestamp() {}

    /// Returns the current time in UTC, for example `20260131T235959.123Z`.
    static String now() {
        return FORMAT.format(ZonedDateTime.now(ZoneOffset.UTC));
    }
}
