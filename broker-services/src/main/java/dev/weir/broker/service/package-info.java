// SPDX-License-Identifier: Apache-2.0
/// The layer that implements what clients request, independently of their protocol: producing,
/// fetching, groups, transactions and administration. It depends on `cluster` and `foundation`.
@NullMarked
package dev.weir.broker.service;

import org.jspecify.annotations.NullMarked;
