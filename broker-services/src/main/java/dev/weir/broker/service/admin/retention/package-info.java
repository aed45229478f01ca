// SPDX-License-Identifier: Apache-2.0

/// Estimates which records an admin change would delete, guards against unintended deletions, and
/// warns about problems with retention and compaction. The module `log-engine` deletes the records.
@NullMarked
package dev.weir.broker.service.admin.retention;

import org.jspecify.annotations.NullMarked;
