// SPDX-License-Identifier: Apache-2.0
/// The write-ahead journal of a data directory, which makes the small appends of all its logs
/// durable with one flush. See ADR 0037.
///
/// [Journal] writes it and frees its space, and [JournalReplay] applies it after a crash. A node
/// never serves records from the journal; only offline tools read it, with [JournalReader].
@NullMarked
package dev.weir.log.journal;

import org.jspecify.annotations.NullMarked;
