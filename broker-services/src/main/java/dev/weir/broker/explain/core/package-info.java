// SPDX-License-Identifier: Apache-2.0

/// Why a partition, a record or a group is as it is: from what is known at one moment to findings
/// in plain words. Pure functions; nobody owns state here.
///
/// Must not see: partitions, logs, the wire. Who gathers the facts and who sends the findings is
/// `grpc/admin/ExplainService`.
@NullMarked
package dev.weir.broker.explain.core;

import org.jspecify.annotations.NullMarked;
