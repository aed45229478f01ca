// SPDX-License-Identifier: Apache-2.0

/// The certificate authority behind `weir cluster init` and `weir cert`. It works offline, on a
/// [ClusterDirectory].
@NullMarked
package dev.weir.cli.cert;

import org.jspecify.annotations.NullMarked;
