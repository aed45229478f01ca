// SPDX-License-Identifier: Apache-2.0
/// The calls that ask another node for an explanation.
@NullMarked
package dev.weir.broker.explain.wire;

import org.jspecify.annotations.NullMarked;
