// SPDX-License-Identifier: Apache-2.0
/// Stores and reads the records that a replica gave up without evidence that they are no longer
/// needed (ADR 0044). This package makes no decision to delete anything.
///
/// [dev.weir.log.quarantine.QuarantinedLogs] adds and lists the entries of a data directory, and
/// [dev.weir.log.quarantine.QuarantineReader] reads one. This package must not depend on
/// `PartitionLog`.
@NullMarked
package dev.weir.log.quarantine;

import org.jspecify.annotations.NullMarked;
