// SPDX-License-Identifier: Apache-2.0
/// Keeps a node connected to its peers while the name service is down.
@NullMarked
package dev.weir.broker.dns;

import org.jspecify.annotations.NullMarked;
