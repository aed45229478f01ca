// SPDX-License-Identifier: Apache-2.0
/// The implementation of `weir backup`. The format is described in `docs/internals/formats.md`, and
/// the design in ADR 0033.
///
/// [BackupCreator] copies a cluster into a [BackupDirectory], [BackupVerifier] checks the files,
/// and [BackupRestorer] copies them into a cluster. The cluster is accessed only through the Java
/// client.
@NullMarked
package dev.weir.cli.backup;

import org.jspecify.annotations.NullMarked;
