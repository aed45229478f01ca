// SPDX-License-Identifier: Apache-2.0

/// Administration of topics, groups, security and the cluster. [DefaultAdmin] sends most requests
/// directly; the other classes cover further services and the operations that take several
/// requests.
@NullMarked
package dev.weir.client.internal.admin;

import org.jspecify.annotations.NullMarked;
