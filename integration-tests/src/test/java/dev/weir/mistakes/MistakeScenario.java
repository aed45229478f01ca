// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes;

import dev.weir.mistakes.model.Mistake;
import dev.weir.mistakes.model.MistakePlan;
import dev.weir.mistakes.model.MistakeRandom;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// The input of one run of [OperatorMistakesTest]: a [MistakePlan], and the choices that concern
/// only real nodes. Its text form is that of the file of recorded scenarios, which keep their
/// meaning when the generator changes.
///
/// @param seed identifies the scenario, and determines the order of the final start
/// @param isTiered whether the topics that are not compacted use tiered storage
/// @param stepSeeds determine the details of each step, such as the damaged file. Timing can change
///   the number of choices in a step, so the steps do not share a seed.
record MistakeScenario(
        long seed,
        MistakePlan plan,
        boolean hasTransactions,
        boolean isTiered,
        List<Long> stepSeeds) {

    private static final String RECORDED = "/recorded-mistakes.txt";

    private static final Pattern HEADER =
            Pattern.compile(
                    "seed=(\\d+) nodes=(\\d+) voters=(\\d+) replicas=(\\d+)"
                            + " transactions=(true|false) tiered=(true|false)");
    private static final Pattern STEP =
            Pattern.compile("(\\w+) \\[([\\d, ]*)]( \\(no start\\))? seed=(-?\\d+)");

    static MistakeScenario generate(long seed) {
        var random = new SplittableRandom(seed);
        var plan = MistakePlan.generate(MistakeRandom.of(random));
        return new MistakeScenario(
                seed,
                plan,
                random.nextInt(3) == 0,
                seed % 2 == 1,
                random.longs(plan.steps().size()).boxed().toList());
    }

    /// Returns the scenarios that are kept as regression tests.
    static List<MistakeScenario> recorded() {
        try (var file =
                Objects.requireNonNull(MistakeScenario.class.getResourceAsStream(RECORDED))) {
            var text =
                    new String(file.readAllBytes(), StandardCharsets.UTF_8)
                            .lines()
                            .filter(line -> !line.startsWith("#"))
                            .collect(Collectors.joining("\n"));
            return Pattern.compile("\n{2,}")
                    .splitAsStream(text.strip())
                    .map(MistakeScenario::parse)
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Parses the result of [#toString].
    static MistakeScenario parse(String text) {
        var lines = text.lines().toList();
        var steps = new ArrayList<Mistake>();
        var stepSeeds = new ArrayList<Long>();
        for (var line : lines.subList(1, lines.size())) {
            var step = match(STEP, line);
            var nodes =
                    Pattern.compile("\\d+")
                            .matcher(step.group(2))
                            .results()
                            .map(id -> Integer.valueOf(id.group()))
                            .toList();
            steps.add(
                    new Mistake(Mistake.Kind.valueOf(step.group(1)), nodes, step.group(3) == null));
            stepSeeds.add(Long.valueOf(step.group(4)));
        }
        var header = match(HEADER, lines.getFirst());
        return new MistakeScenario(
                Long.parseLong(header.group(1)),
                new MistakePlan(
                        Integer.parseInt(header.group(2)),
                        Integer.parseInt(header.group(3)),
                        Integer.parseInt(header.group(4)),
                        List.copyOf(steps)),
                Boolean.parseBoolean(header.group(5)),
                Boolean.parseBoolean(header.group(6)),
                List.copyOf(stepSeeds));
    }

    private static Matcher match(Pattern pattern, String line) {
        var matcher = pattern.matcher(line);
        if (!matcher.matches()) {
            throw new IllegalArgumentException(
                    "cannot parse '" + line + "' in a scenario; expected " + pattern);
        }
        return matcher;
    }

    @Override
    public String toString() {
        var text =
                new StringBuilder(
                        "seed=%d nodes=%d voters=%d replicas=%d transactions=%b tiered=%b"
                                .formatted(
                                        seed,
                                        plan.nodeCount(),
                                        plan.voterCount(),
                                        plan.replicationFactor(),
                                        hasTransactions,
                                        isTiered));
        for (int index = 0; index < stepSeeds.size(); index++) {
            text.append('\n')
                    .append(plan.steps().get(index))
                    .append(" seed=")
                    .append(stepSeeds.get(index));
        }
        return text.toString();
    }
}
