// SPDX-License-Identifier: Apache-2.0
/// The deterministic simulator, which runs production code in one thread with virtual time and
/// seeded faults, and checks invariants after every event.
///
/// [dev.weir.sim.ClusterSimulation] runs a whole cluster: the real partition replicas and log
/// engine on a simulated disk, the real controller on a model of the metadata log, the real broker
/// lifecycle and the real producer core. It owns all state of a run, and
/// [dev.weir.sim.ClusterInvariantChecker] checks it.
///
/// Separate simulations cover consumer groups ([dev.weir.sim.GroupSimulation],
/// [dev.weir.sim.ClassicGroupSimulation]), produce forwarding
/// ([dev.weir.sim.ForwardingSimulation]), leader routing ([dev.weir.sim.LeaderSearchSimulation]),
/// restored voters ([dev.weir.sim.VoterSimulation]), transactions
/// ([dev.weir.sim.TransactionSimulation]), tiered storage ([dev.weir.sim.TieringSimulation]) and
/// operator mistakes ([dev.weir.sim.MistakeSimulation]). All run on
/// [dev.weir.sim.SimulationEngine]. [dev.weir.sim.MutationTest] verifies that they detect injected
/// bugs.
///
/// The same seed must always produce the same run. Code in a run must not read a real clock, start
/// a thread, or use randomness that does not come from the seed.
@NullMarked
package dev.weir.sim;

import org.jspecify.annotations.NullMarked;
