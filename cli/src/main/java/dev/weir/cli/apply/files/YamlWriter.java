// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.files;

import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Present;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.events.DocumentEndEvent;
import org.snakeyaml.engine.v2.events.DocumentStartEvent;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.events.ImplicitTuple;
import org.snakeyaml.engine.v2.events.MappingEndEvent;
import org.snakeyaml.engine.v2.events.MappingStartEvent;
import org.snakeyaml.engine.v2.events.ScalarEvent;
import org.snakeyaml.engine.v2.events.SequenceEndEvent;
import org.snakeyaml.engine.v2.events.SequenceStartEvent;
import org.snakeyaml.engine.v2.events.StreamEndEvent;
import org.snakeyaml.engine.v2.events.StreamStartEvent;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/// Formats maps, lists, texts, numbers and booleans as a YAML document. Stateless.
///
/// A text is quoted unless it is a text in every version of YAML, so that other tools do not turn
/// `no` or `010` into something else.
final class YamlWriter {
    private static final Pattern PLAIN_TEXT =
            Pattern.compile(
                    "(?!(?i:y|n|yes|no|on|off|true|false|null)$)[A-Za-z_][\\w./*-]*"
                            + "|[1-9]\\d*(ms|[smhd]|[kMGT]B|[KMGT]iB)");

    private YamlWriter() {}

    static String format(Map<String, ?> document) {
        var events = new ArrayList<Event>();
        events.add(new StreamStartEvent());
        events.add(new DocumentStartEvent(false, Optional.empty(), Map.of()));
        add(document, events);
        events.add(new DocumentEndEvent(false));
        events.add(new StreamEndEvent());
        var settings =
                DumpSettings.builder()
                        .setIndicatorIndent(2)
                        .setIndentWithIndicator(true)
                        .setSplitLines(false)
                        .build();
        return new Present(settings).emitToString(events.iterator());
    }

    private static void add(Object value, List<Event> events) {
        switch (value) {
            case Map<?, ?> map -> {
                events.add(
                        new MappingStartEvent(
                                Optional.empty(), Optional.empty(), true, FlowStyle.BLOCK));
                map.forEach(
                        (key, entry) -> {
                            add(key, events);
                            add(entry, events);
                        });
                events.add(new MappingEndEvent());
            }
            case Collection<?> items -> {
                // A long list has one item in each line, which gives small differences in Git.
                boolean isShort =
                        items.size() <= 4 && items.stream().allMatch(String.class::isInstance);
                var style = isShort ? FlowStyle.FLOW : FlowStyle.BLOCK;
                events.add(new SequenceStartEvent(Optional.empty(), Optional.empty(), true, style));
                items.forEach(item -> add(item, events));
                events.add(new SequenceEndEvent());
            }
            case String text when !PLAIN_TEXT.matcher(text).matches() ->
                    events.add(scalar(text, ScalarStyle.DOUBLE_QUOTED));
            case BigDecimal number -> events.add(scalar(number.toPlainString(), ScalarStyle.PLAIN));
            default -> events.add(scalar(value.toString(), ScalarStyle.PLAIN));
        }
    }

    private static Event scalar(String text, ScalarStyle style) {
        return new ScalarEvent(
                Optional.empty(), Optional.empty(), new ImplicitTuple(true, true), text, style);
    }
}
