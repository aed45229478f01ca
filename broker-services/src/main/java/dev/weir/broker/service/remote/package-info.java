// SPDX-License-Identifier: Apache-2.0

/// A node's access to the object store of tiered storage.
@NullMarked
package dev.weir.broker.service.remote;

import org.jspecify.annotations.NullMarked;
