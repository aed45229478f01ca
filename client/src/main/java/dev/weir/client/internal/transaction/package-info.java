// SPDX-License-Identifier: Apache-2.0

/// Runs transactions. [DefaultTransactions] decides whether to commit, abort or repeat one, and
/// [TransactionSession] sends these requests to the cluster.
@NullMarked
package dev.weir.client.internal.transaction;

import org.jspecify.annotations.NullMarked;
