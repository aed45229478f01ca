// SPDX-License-Identifier: Apache-2.0
/// The command `weir cert`, and the certificate authority that it shares with `weir cluster init`.
/// Both work offline, on a [ClusterDirectory].
@NullMarked
package dev.weir.cli.cert;

import org.jspecify.annotations.NullMarked;
