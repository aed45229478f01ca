// SPDX-License-Identifier: Apache-2.0
/// The command `weir topic resend`. It is in this module because it runs the same service and
/// record filter as the web console.
@NullMarked
package dev.weir.cli.resend;

import org.jspecify.annotations.NullMarked;
