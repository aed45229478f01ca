// SPDX-License-Identifier: Apache-2.0
/// The service behind `weir explain`, [ExplainService]. It gathers the facts that the subpackage
/// `core` evaluates.
@NullMarked
package dev.weir.broker.operations.diagnostics.explain;

import org.jspecify.annotations.NullMarked;
