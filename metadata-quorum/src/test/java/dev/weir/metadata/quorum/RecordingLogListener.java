// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.metadata.log.MetadataLogListener;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/// A test state machine that records the applied entries as strings. It skips entries that start
/// with `x` and throws on the entry `boom`.
final class RecordingLogListener implements MetadataLogListener {

    private final List<String> texts = new ArrayList<>();
    private final List<String> events = new ArrayList<>();
    private long readyTerm = -1;

    private volatile Runnable beforeApply = () -> {};
    private volatile Runnable beforeSnapshot = () -> {};

    /// Sets an action that may block the apply thread.
    void beforeApply(Runnable action) {
        beforeApply = action;
    }

    /// Sets an action that may throw.
    void beforeSnapshot(Runnable action) {
        beforeSnapshot = action;
    }

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public ApplyStatus apply(long index, long term, byte[] batch) {
        beforeApply.run();
        return apply(new String(batch, StandardCharsets.UTF_8));
    }

    private synchronized ApplyStatus apply(String text) {
        if (text.startsWith("x")) {
            return ApplyStatus.SKIPPED;
        }
        if (text.equals("boom")) {
            throw new IllegalStateException("boom");
        }
        texts.add(text);
        events.add("applied " + text);
        return ApplyStatus.APPLIED;
    }

    @Override
    public synchronized void writeSnapshot(OutputStream out) throws IOException {
        beforeSnapshot.run();
        var data = new DataOutputStream(out);
        data.writeInt(texts.size());
        for (var text : texts) {
            data.writeInt(text.length());
            data.write(bytes(text));
        }
        data.flush();
        events.add("snapshot");
    }

    @Override
    public synchronized void readSnapshot(InputStream in) throws IOException {
        var data = new DataInputStream(in);
        texts.clear();
        var count = data.readInt();
        for (var i = 0; i < count; i++) {
            texts.add(new String(data.readNBytes(data.readInt()), StandardCharsets.UTF_8));
        }
        events.add("restored");
    }

    @Override
    public synchronized void onLeaderReady(long term) {
        readyTerm = term;
        events.add("ready");
    }

    @Override
    public synchronized void onLeadershipLost() {
        readyTerm = -1;
        events.add("lost");
    }

    synchronized boolean isReady() {
        return readyTerm >= 0;
    }

    synchronized List<String> texts() {
        return List.copyOf(texts);
    }

    synchronized List<String> events() {
        return List.copyOf(events);
    }
}
