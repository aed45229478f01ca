// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.files;

import dev.weir.cli.apply.core.Location;
import dev.weir.cli.apply.core.Problem;

import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Parse;
import org.snakeyaml.engine.v2.common.Anchor;
import org.snakeyaml.engine.v2.events.AliasEvent;
import org.snakeyaml.engine.v2.events.CollectionStartEvent;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.events.MappingStartEvent;
import org.snakeyaml.engine.v2.events.NodeEvent;
import org.snakeyaml.engine.v2.events.ScalarEvent;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.ReaderException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.Tag;

import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/// Builds the [YamlNode]s of one file from the events of the YAML parser. Not thread-safe.
///
/// The library's own loader would give scalars a type, forget line numbers, and silently drop the
/// `!` of an unquoted value such as `! has(x)`.
final class YamlReader {
    private static final int MAX_DEPTH = 20;
    private static final int MAX_DOCUMENT_CHARS = 64 << 20;
    private static final String MERGE_KEY = "<<";

    private final Iterator<Event> events;
    private final List<Problem> problems;
    private final Map<Anchor, YamlNode> anchors = new HashMap<>();

    /// Ends the reading of a file.
    private static final class TooDeepException extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    private YamlReader(Iterator<Event> events, List<Problem> problems) {
        this.events = events;
        this.problems = problems;
    }

    /// Returns the documents of a file, or none after a syntax error.
    ///
    /// @param problems receives all errors
    static List<YamlNode.Entry> read(InputStream in, String file, List<Problem> problems) {
        var settings = LoadSettings.builder().setCodePointLimit(MAX_DOCUMENT_CHARS).build();
        var whole = new Location(file, 0, "");
        try {
            return new YamlReader(new Parse(settings).parseInputStream(in).iterator(), problems)
                    .documents(whole);
        } catch (MarkedYamlEngineException e) {
            problems.add(
                    new Problem(new Location(file, line(e.getProblemMark()), ""), describe(e)));
        } catch (YamlEngineException e) {
            boolean isEncoding =
                    e instanceof ReaderException
                            || e.getCause() instanceof CharacterCodingException;
            problems.add(
                    new Problem(
                            whole,
                            isEncoding
                                    ? "it is not text in UTF-8, or has control characters: convert"
                                            + " it"
                                    : "cannot read it: " + e.getMessage()));
        } catch (TooDeepException _) {
            problems.add(new Problem(whole, "it has more than " + MAX_DEPTH + " levels"));
        }
        return List.of();
    }

    /// Leaves out the library's excerpt of the file, which may be a wrong file with secrets.
    private static String describe(MarkedYamlEngineException e) {
        var context = Objects.requireNonNullElse(e.getContext(), "");
        var start =
                context.isEmpty() || e.getContextMark().isEmpty()
                        ? ""
                        : " (%s that starts in line %d)"
                                .formatted(context, line(e.getContextMark()));
        var remedy =
                context.contains("alias")
                        ? ": write '*' in quotes"
                        : ": check the indentation, the quotes, and the space after each ':'";
        return "invalid YAML: " + e.getProblem() + start + remedy;
    }

    private static int line(Optional<Mark> mark) {
        return mark.map(each -> each.getLine() + 1).orElse(0);
    }

    private List<YamlNode.Entry> documents(Location file) {
        var documents = new ArrayList<YamlNode.Entry>();
        while (events.hasNext()) {
            if (events.next() instanceof NodeEvent root) {
                anchors.clear();
                int line = line(root.getStartMark());
                documents.add(
                        new YamlNode.Entry(
                                line, node(root, new Location(file.file(), line, ""), 0)));
            }
        }
        return documents;
    }

    private YamlNode node(NodeEvent event, Location at, int depth) {
        if (depth > MAX_DEPTH) {
            throw new TooDeepException();
        }
        if (event instanceof AliasEvent alias) {
            var target = anchors.get(alias.getAlias());
            return target != null
                    ? target
                    : refuse(
                            at,
                            "'*' begins an alias, which is not defined: write the text in quotes");
        }
        YamlNode node;
        Optional<String> tag;
        if (event instanceof ScalarEvent scalar) {
            tag = scalar.getTag();
            node = new YamlNode.Scalar(scalar.getValue(), scalar.isPlain());
        } else {
            tag = ((CollectionStartEvent) event).getTag();
            node = event instanceof MappingStartEvent ? mapping(at, depth) : sequence(at, depth);
        }
        if (tag.filter(name -> !name.equals(Tag.STR.getValue())).isPresent()) {
            return refuse(
                    at, "'!' begins a YAML tag, which is not supported: write the text in quotes");
        }
        event.getAnchor().ifPresent(anchor -> anchors.put(anchor, node));
        return node;
    }

    private YamlNode sequence(Location at, int depth) {
        var items = new ArrayList<YamlNode.Entry>();
        while (events.next() instanceof NodeEvent event) {
            int line = line(event.getStartMark());
            var item = node(event, new Location(at.file(), line, at.key()), depth + 1);
            items.add(new YamlNode.Entry(line, item));
        }
        return new YamlNode.Sequence(items);
    }

    private YamlNode mapping(Location at, int depth) {
        var entries = new LinkedHashMap<String, YamlNode.Entry>();
        while (events.next() instanceof NodeEvent event) {
            int line = line(event.getStartMark());
            var keyAt = new Location(at.file(), line, at.key());
            var name =
                    node(event, keyAt, depth + 1) instanceof YamlNode.Scalar key
                            ? key.text()
                            : null;
            var valueAt = name == null ? keyAt : at.child(line, name);
            var value =
                    new YamlNode.Entry(line, node((NodeEvent) events.next(), valueAt, depth + 1));
            var earlier = name == null ? null : entries.putIfAbsent(name, value);
            if (name == null) {
                refuse(keyAt, "a key must be a text, not a list or mapping");
            } else if (earlier != null) {
                refuse(valueAt, "duplicate key, also in line " + earlier.line() + ": remove one");
            }
        }
        if (entries.get(MERGE_KEY) instanceof YamlNode.Entry(_, YamlNode.Mapping(var defaults))) {
            entries.remove(MERGE_KEY);
            defaults.forEach(entries::putIfAbsent);
        }
        return new YamlNode.Mapping(entries);
    }

    private YamlNode refuse(Location at, String message) {
        problems.add(new Problem(at, message));
        return new YamlNode.Scalar("", true);
    }
}
