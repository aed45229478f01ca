// SPDX-License-Identifier: Apache-2.0
/// The model of operator mistakes, which the simulator and the integration tests share.
///
/// [MistakePlan] generates a cluster layout and a list of mistakes, and [MistakeSequence] applies
/// them. [DamageLedger] records what the mistakes themselves have destroyed, so that
/// [MistakeChecker] blames Weir only for the rest. A test connects its cluster by implementing
/// [MistakeDriver] and [MistakeTarget].
///
/// The package is part of the test jar of `log-engine`, because it reads segments and journals.
///
/// A change to the order or number of random choices changes the meaning of the simulator's
/// regression seeds, of the seeds of its mutations, and of the scenarios recorded for real nodes.
@NullMarked
package dev.weir.mistakes.model;

import org.jspecify.annotations.NullMarked;
