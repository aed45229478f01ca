// SPDX-License-Identifier: Apache-2.0
/// Runs transactions on behalf of clients that have no logic for producer identities, sequences or
/// retries. `TransactService` is the entry point.
@NullMarked
package dev.weir.broker.service.transaction.session;

import org.jspecify.annotations.NullMarked;
