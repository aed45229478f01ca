// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.service.fetch.filter.FilterSpec;
import dev.weir.broker.service.fetch.filter.GroupDecision;
import dev.weir.broker.service.fetch.filter.RecordMatcher;
import dev.weir.broker.service.fetch.filter.RecordMatcher.Result;
import dev.weir.client.ProducerRecord;
import dev.weir.record.Record;
import dev.weir.record.RecordHeader;

import java.math.BigDecimal;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Generates records and filter expressions together with the results that they must have. The
/// results are computed from the generated values, without a JSON parser or the CEL library.
public final class FilterGenerator {

    private enum Special {
        NULL,
        MISSING
    }

    private static final List<String> STRINGS =
            List.of(
                    "", "paid", "100", "1e2", "007", "true", "null", "Müller", "서울", "😀", "a/b&c",
                    "a\"b\\n", "a\nb");
    private static final List<String> NUMBERS =
            List.of(
                    "0",
                    "-1",
                    "7",
                    "100",
                    "100.0",
                    "1e2",
                    "99.5",
                    "-2.5E-3",
                    "1e30",
                    "9007199254740992",
                    "9007199254740993");
    private static final List<String> OPERATORS = List.of("==", "!=", "<", "<=", ">", ">=");
    private static final List<String> FIELDS = List.of("a", "b");

    private final Random random;

    /// A generated record.
    ///
    /// @param value the JSON value as Java objects; null if `json` is malformed
    /// @param hops the values of the headers named `hop`
    public record Sample(String key, Object value, String json, List<String> hops) {

        public Record toRecord() {
            var headers =
                    hops.stream().map(hop -> new RecordHeader("hop", UTF_8.encode(hop))).toList();
            return new Record(0, 0, UTF_8.encode(key), UTF_8.encode(json), headers);
        }

        public ProducerRecord toProducerRecord(String topic) {
            return new ProducerRecord(
                    topic,
                    0,
                    key.getBytes(UTF_8),
                    json.getBytes(UTF_8),
                    toRecord().headers(),
                    System.currentTimeMillis());
        }
    }

    /// The state of one evaluation.
    public static final class Run {
        private final boolean isForGroup;
        private boolean readsValue;
        private boolean hasWrongType;

        private Run(boolean isForGroup) {
            this.isForGroup = isForGroup;
        }
    }

    /// A generated expression.
    ///
    /// @param condition returns `INAPPLICABLE` if the expression has no result
    public record Filter(String text, BiFunction<Sample, Run, Result> condition) {

        /// Returns the result that the filter must have for `sample`.
        public Result expected(Sample sample) {
            return expected(sample, new Run(false));
        }

        private Result expected(Sample sample, Run run) {
            var result = condition.apply(sample, run);
            boolean isUndecodable = run.readsValue && sample.value == null;
            return result == Result.INAPPLICABLE && isUndecodable ? Result.UNDECODABLE : result;
        }

        /// Returns what a group with this filter must do with `sample`.
        public GroupDecision expectedInGroup(Sample sample) {
            var run = new Run(true);
            return switch (expected(sample, run)) {
                case MATCH -> GroupDecision.DELIVER;
                case UNDECODABLE -> GroupDecision.UNDECODABLE;
                case INAPPLICABLE ->
                        run.hasWrongType ? GroupDecision.WRONG_TYPE : GroupDecision.SKIP;
                default -> GroupDecision.SKIP;
            };
        }

        /// Returns the indexes of the samples for which a group makes one of `decisions`.
        public List<Long> offsetsInGroup(List<Sample> samples, GroupDecision... decisions) {
            return IntStream.range(0, samples.size())
                    .filter(i -> List.of(decisions).contains(expectedInGroup(samples.get(i))))
                    .asLongStream()
                    .boxed()
                    .toList();
        }

        public RecordMatcher compile() {
            return RecordMatcher.compile(new FilterSpec(FilterSpec.Mode.EXPRESSION, text));
        }

        /// Returns the indexes of the samples that must have one of `results`, ascending.
        public List<Long> offsets(List<Sample> samples, Result... results) {
            return IntStream.range(0, samples.size())
                    .filter(i -> List.of(results).contains(expected(samples.get(i))))
                    .asLongStream()
                    .boxed()
                    .toList();
        }
    }

    public FilterGenerator(long seed) {
        random = new Random(seed);
    }

    public List<Sample> samples(int count) {
        return IntStream.range(0, count).mapToObj(_ -> sample()).toList();
    }

    public List<Filter> filters(int count) {
        return IntStream.range(0, count).mapToObj(_ -> filter(2)).toList();
    }

    private Sample sample() {
        var value = random.nextInt(10) == 0 ? value(1) : object(2);
        var hops = IntStream.range(0, random.nextInt(4)).mapToObj(_ -> pick(STRINGS)).toList();
        return random.nextInt(20) == 0
                ? new Sample(pick(STRINGS), null, json(value) + "}", hops)
                : new Sample(pick(STRINGS), value, json(value), hops);
    }

    private Object value(int depth) {
        return switch (random.nextInt(depth == 0 ? 6 : 10)) {
            case 0 -> Special.NULL;
            case 1 -> random.nextBoolean();
            case 2, 3 -> pick(STRINGS);
            case 4, 5 -> new BigDecimal(pick(NUMBERS));
            case 6, 7 -> object(depth);
            default ->
                    IntStream.range(0, random.nextInt(4)).mapToObj(_ -> value(depth - 1)).toList();
        };
    }

    private Object object(int depth) {
        var members = new LinkedHashMap<String, Object>();
        for (var field : FIELDS) {
            if (random.nextInt(8) > 0) {
                members.put(field, value(depth - 1));
            }
        }
        return members;
    }

    private String json(Object value) {
        return switch (value) {
            case String text ->
                    text.codePoints()
                            .mapToObj(this::jsonCharacter)
                            .collect(Collectors.joining("", "\"", "\""));
            case List<?> list ->
                    list.stream().map(this::json).collect(Collectors.joining(", ", "[", "]"));
            case Map<?, ?> map ->
                    map.entrySet().stream()
                            .map(each -> json(each.getKey()) + ":" + json(each.getValue()))
                            .collect(Collectors.joining(",", "{", "}"));
            default -> literal(value);
        };
    }

    private String jsonCharacter(int codePoint) {
        var text = Character.toString(codePoint);
        return random.nextInt(3) == 0
                ? text.chars().mapToObj("\\u%04x"::formatted).collect(Collectors.joining())
                : escape(text).replace("/", "\\/");
    }

    private static String escape(String text) {
        return text.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
    }

    private static String literal(Object value) {
        return switch (value) {
            case String text -> '"' + escape(text) + '"';
            case Special _ -> "null";
            default -> value.toString();
        };
    }

    private Filter filter(int depth) {
        var text = pick(STRINGS);
        return switch (random.nextInt(depth == 0 ? 6 : 12)) {
            case 0 ->
                    new Filter(
                            "key != " + literal(text),
                            (sample, _) -> result(!sample.key.equals(text)));
            case 1 ->
                    new Filter(
                            "header.hop == " + literal(text),
                            (sample, _) ->
                                    sample.hops.isEmpty()
                                            ? Result.INAPPLICABLE
                                            : result(sample.hops.contains(text)));
            case 2 ->
                    onField(
                            ".contains(" + literal(text) + ")",
                            (field, _) ->
                                    field instanceof String found
                                            ? result(found.contains(text))
                                            : Result.INAPPLICABLE);
            case 3, 4, 5 -> comparison();
            case 6, 7 -> negate(filter(depth - 1));
            case 8, 9 -> combine(filter(depth - 1), "&&", filter(depth - 1), Result.NO_MATCH);
            default -> combine(filter(depth - 1), "||", filter(depth - 1), Result.MATCH);
        };
    }

    private Filter comparison() {
        var operand = value(0);
        var operator = pick(operand == Special.NULL ? OPERATORS.subList(0, 2) : OPERATORS);
        return onField(
                " " + operator + " " + literal(operand),
                (field, run) -> compare(field, operator, operand, run.isForGroup));
    }

    private static Result compare(Object left, String operator, Object right, boolean isForGroup) {
        Integer order =
                switch (left) {
                    case BigDecimal a when right instanceof BigDecimal b -> a.compareTo(b);
                    case String a when right instanceof String b -> a.compareTo(b);
                    case Boolean a when right instanceof Boolean b -> a.compareTo(b);
                    case Special a when a == right -> 0;
                    default -> null;
                };
        if (isForGroup && order == null && left != Special.NULL && right != Special.NULL) {
            return Result.INAPPLICABLE;
        }
        if (operator.equals("==") || operator.equals("!=")) {
            return result((order != null && order == 0) == operator.equals("=="));
        }
        return order == null
                ? Result.INAPPLICABLE
                : result(operator.contains(order == 0 ? "=" : order < 0 ? "<" : ">"));
    }

    /// Applies a condition to a random field of the value.
    private Filter onField(String condition, BiFunction<Object, Run, Result> expected) {
        var name = pick(FIELDS);
        var suffix = pick(List.of("", "", "", ".a", "['b']", "[1]"));
        return new Filter(
                "value." + name + suffix + condition,
                (sample, run) -> {
                    run.readsValue = true;
                    var parent = member(sample.value, name);
                    Object field =
                            switch (suffix) {
                                case ".a" -> member(parent, "a");
                                case "['b']" -> member(parent, "b");
                                case "[1]" ->
                                        parent instanceof List<?> list && list.size() > 1
                                                ? list.get(1)
                                                : Special.MISSING;
                                default -> parent;
                            };
                    var result =
                            field == Special.MISSING
                                    ? Result.INAPPLICABLE
                                    : expected.apply(field, run);
                    run.hasWrongType |=
                            result == Result.INAPPLICABLE && !(field instanceof Special);
                    return result;
                });
    }

    private static Object member(Object value, String name) {
        return value instanceof Map<?, ?> map && map.containsKey(name)
                ? map.get(name)
                : Special.MISSING;
    }

    private static Filter negate(Filter filter) {
        return new Filter(
                "!(" + filter.text + ")",
                filter.condition.andThen(
                        result ->
                                switch (result) {
                                    case MATCH -> Result.NO_MATCH;
                                    case NO_MATCH -> Result.MATCH;
                                    default -> result;
                                }));
    }

    /// Combines two filters with an operator whose result is `decisive` if either operand's is.
    private static Filter combine(Filter left, String operator, Filter right, Result decisive) {
        return new Filter(
                "(" + left.text + " " + operator + " " + right.text + ")",
                (sample, run) -> {
                    var first = left.condition.apply(sample, run);
                    var second = first == decisive ? first : right.condition.apply(sample, run);
                    return second == decisive || second == first ? second : Result.INAPPLICABLE;
                });
    }

    private static Result result(boolean isMatch) {
        return isMatch ? Result.MATCH : Result.NO_MATCH;
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
