package dev.rollcall.storage.mvcc;

import dev.rollcall.storage.row.KvRow;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * All revisions in the order of their row ids, in {@link RevisionPage pages}. Any thread reads; only the apply thread writes. A sweep
 * replaces one page at a time with a copy. Readers detect that it has dropped their rows by checking the compact revision again.
 *
 * <p>The rows of a key form a list from the newest to the oldest. Besides its previous row, each has a jump to an earlier one. Two
 * adjacent jumps of one level make a jump of the next level, so an old revision is found in logarithmic time (Eugene Myers, "An
 * applicative random-access stack", 1983). The rows of a key are dropped oldest first, so a link to a missing row ends the list.
 */
final class RevisionLog {
    /** @param bounds for each page, a row id that is above the rows of earlier pages, and not above its own */
    private record Pages(long[] bounds, RevisionPage[] all) {
        int numberOf(long rowId) {
            int found = Arrays.binarySearch(bounds, rowId);
            return found >= 0 ? found : Math.max(0, ~found - 1);
        }

        int last() {
            return all.length - 1;
        }

        Pages with(int number, long bound, RevisionPage page) {
            int length = Math.max(all.length, number + 1);
            Pages next = new Pages(Arrays.copyOf(bounds, length), Arrays.copyOf(all, length));
            next.bounds[number] = bound;
            next.all[number] = page;
            return next;
        }

        Pages with(int number, RevisionPage page) {
            return with(number, bounds[number], page);
        }

        Pages without(int number) {
            Pages next = new Pages(Arrays.copyOf(bounds, last()), Arrays.copyOf(all, last()));
            System.arraycopy(bounds, number + 1, next.bounds, number, last() - number);
            System.arraycopy(all, number + 1, next.all, number, last() - number);
            return next;
        }
    }

    private volatile Pages pages = new Pages(new long[1], new RevisionPage[] {new RevisionPage(RevisionPage.MAX_ROWS)});
    private long newestRow;

    /** @param before the newest revision of the key so far */
    Revision append(KvRow row, int keyId, @Nullable Revision before) {
        if (row.rowId() <= newestRow) {
            throw new IllegalStateException("row " + row.rowId() + " follows " + newestRow);
        }
        newestRow = row.rowId();
        if (before == null) {
            return Revision.append(openPage(), row, keyId, null, 0, 0);
        }
        before.page().setSuccessor(before.slot(), newestRow);
        Revision target = find(before.jump());
        return target != null && target.jumpLevel() == before.jumpLevel()
                ? Revision.append(openPage(), row, keyId, before, target.jump(), target.jumpLevel() + 1)
                : Revision.append(openPage(), row, keyId, before, before.rowId(), 1);
    }

    private RevisionPage openPage() {
        Pages current = pages;
        RevisionPage open = current.all[current.last()];
        if (open.size() < RevisionPage.MAX_ROWS) {
            return open;
        }
        RevisionPage next = new RevisionPage(RevisionPage.MAX_ROWS);
        pages = current.with(current.last(), open.packed()).with(current.all.length, newestRow, next);
        return next;
    }

    /** Returns null for 0, and for a row that was dropped. */
    @Nullable
    Revision find(long rowId) {
        Revision found = rowId == 0 ? null : ceiling(rowId);
        return found != null && found.rowId() == rowId ? found : null;
    }

    /** The last revision of a key below a row, which may be in the middle of a transaction; null if there is none. */
    @Nullable
    Revision before(IndexedKey key, long endRow) {
        long rowId = key.newestRow();
        while (rowId >= endRow) {
            Revision later = find(rowId);
            if (later == null) {
                return null;
            }
            rowId = later.jump() >= endRow ? later.jump() : later.previous();
        }
        return find(rowId);
    }

    /** As {@link #before}, but also null if the key was deleted then. */
    @Nullable
    Revision liveBefore(IndexedKey key, long endRow) {
        Revision revision = before(key, endRow);
        return revision == null || revision.tombstone() ? null : revision;
    }

    /** Sum of the checksums of all revisions with {@code rowId < toRow}. Apply thread. */
    int checksum(long toRow) {
        int last = pages.numberOf(toRow);
        int sum = Arrays.stream(pages.all, 0, last)
                .mapToInt(RevisionPage::checksum)
                .sum();
        for (Revision revision : rowsOf(pages.all[last])) {
            sum += revision.rowId() < toRow ? revision.checksum() : 0;
        }
        return sum;
    }

    /** The first revision at or above a row; null if there is none. */
    @Nullable
    Revision ceiling(long rowId) {
        Pages current = pages;
        for (int number = current.numberOf(rowId); number < current.all.length; number++) {
            RevisionPage page = current.all[number];
            int size = page.size();
            int slot = page.ceiling(rowId);
            if (slot < size) {
                return new Revision(page, slot);
            }
        }
        return null;
    }

    /** The next revision of any key; null if there is none. */
    @Nullable
    Revision after(Revision revision) {
        int slot = revision.slot() + 1;
        return slot < revision.page().size() ? new Revision(revision.page(), slot) : ceiling(revision.rowId() + 1);
    }

    /**
     * Sweeps the page at {@code fromRow}, up to {@code toRow}.
     *
     * @param keep is called for each revision in order, and removes those that it drops from all other structures
     * @return where the next sweep continues, or {@code toRow} if nothing is left
     */
    long sweep(long fromRow, long toRow, Predicate<Revision> keep) {
        Pages current = pages;
        int number = current.numberOf(fromRow);
        List<Revision> kept = rowsOf(current.all[number]);
        boolean changed = kept.removeIf(revision -> revision.rowId() < toRow && !keep.test(revision));
        if (number == current.last()) {
            pages = changed ? current.with(number, copyOf(kept, RevisionPage.MAX_ROWS)) : current;
            return toRow;
        }
        if (kept.isEmpty()) {
            pages = current.without(number);
        } else if (number > 0 && current.all[number - 1].size() + kept.size() <= RevisionPage.MAX_ROWS) {
            // A page with a few rows takes more memory than they do.
            kept.addAll(0, rowsOf(current.all[number - 1]));
            pages = current.without(number)
                    .with(number - 1, copyOf(kept, kept.size()).packed());
        } else if (changed) {
            pages = current.with(number, copyOf(kept, kept.size()).packed());
        }
        return Math.min(toRow, current.bounds[number + 1]);
    }

    private static List<Revision> rowsOf(RevisionPage page) {
        List<Revision> rows = new ArrayList<>(page.size());
        for (int slot = 0; slot < page.size(); slot++) {
            rows.add(new Revision(page, slot));
        }
        return rows;
    }

    private static RevisionPage copyOf(List<Revision> rows, int capacity) {
        RevisionPage copy = new RevisionPage(capacity);
        rows.forEach(copy::appendCopy);
        return copy;
    }

    static long firstRow(long revision) {
        return KvRow.rowId(revision, 0);
    }

    static long revisionOf(long rowId) {
        return rowId >>> KvRow.SUB_BITS;
    }
}
