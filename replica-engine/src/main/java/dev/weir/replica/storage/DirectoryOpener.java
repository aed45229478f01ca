// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import java.util.UUID;

/// A factory that opens a data directory. Normally [DataDirectory#open]; tests can substitute one
/// that uses a different disk.
@FunctionalInterface
public interface DirectoryOpener {

    DataDirectory open(DataDirectoryConfig config, DirectoryDependencies ports, UUID incarnation);
}
