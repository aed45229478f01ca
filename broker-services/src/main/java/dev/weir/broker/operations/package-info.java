// SPDX-License-Identifier: Apache-2.0
/// The highest layer of the broker, with the services that work on a view of the whole cluster:
/// diagnostics and the planning of reassignments. It may depend on all other layers.
@NullMarked
package dev.weir.broker.operations;

import org.jspecify.annotations.NullMarked;
