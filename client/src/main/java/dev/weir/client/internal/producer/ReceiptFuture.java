// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.producer;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.client.ClientException;
import dev.weir.client.Receipt;
import dev.weir.client.SendCallback;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// The future of a record. It is also the record's callback, which saves an allocation.
///
/// It notices whether the application uses it, so that the failure of a record whose future was
/// ignored can be reported when the producer closes. Thread-safe.
final class ReceiptFuture extends CompletableFuture<Receipt> implements SendCallback {

    private final SendResults results;

    @GuardedBy("this")
    private boolean isUsed;

    @GuardedBy("this")
    private boolean isCounted;

    ReceiptFuture(SendResults results) {
        this.results = results;
    }

    @Override
    public void onCompletion(@Nullable Receipt receipt, @Nullable ClientException failure) {
        if (receipt != null) {
            complete(receipt);
        } else if (failure != null) {
            completeExceptionally(failure);
        }
    }

    /// Counts the failure with which this future is about to complete, unless it is in use.
    synchronized void countUntilUsed(ClientException failure) {
        // `allOf` and `anyOf` call none of the methods below, but register as dependents.
        if (!isUsed && getNumberOfDependents() == 0) {
            isCounted = true;
            results.add(failure);
        }
    }

    private synchronized void onUsed() {
        isUsed = true;
        if (isCounted) {
            isCounted = false;
            results.remove();
        }
    }

    /// Called for each dependent stage, such as that of `whenComplete`.
    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        onUsed();
        return new CompletableFuture<>();
    }

    @Override
    public Receipt get() throws InterruptedException, ExecutionException {
        onUsed();
        return super.get();
    }

    @Override
    public Receipt get(long timeout, TimeUnit unit)
            throws InterruptedException, ExecutionException, TimeoutException {
        onUsed();
        return super.get(timeout, unit);
    }

    @Override
    public Receipt join() {
        onUsed();
        return super.join();
    }

    @Override
    public Receipt getNow(Receipt valueIfAbsent) {
        onUsed();
        return super.getNow(valueIfAbsent);
    }

    @Override
    public Throwable exceptionNow() {
        onUsed();
        return super.exceptionNow();
    }

    @Override
    public boolean isCompletedExceptionally() {
        onUsed();
        return super.isCompletedExceptionally();
    }

    @Override
    public State state() {
        onUsed();
        return super.state();
    }
}
