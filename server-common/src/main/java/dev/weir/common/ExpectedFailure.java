// SPDX-License-Identifier: Apache-2.0
package dev.weir.common;

/// Marks an exception that is caused by the input or the environment, and not by a bug.
///
/// Its message is written for an operator, so the command-line tool prints it as it is, without
/// asking for a bug report.
public interface ExpectedFailure {}
