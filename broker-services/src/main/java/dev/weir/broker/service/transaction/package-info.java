// SPDX-License-Identifier: Apache-2.0
/// The transaction service: it authorizes requests, routes them to their coordinator, runs this
/// node's coordinators, and connects them with the partitions and groups in their transactions. See
/// `docs/internals/coordinators.md`.
@NullMarked
package dev.weir.broker.service.transaction;

import org.jspecify.annotations.NullMarked;
