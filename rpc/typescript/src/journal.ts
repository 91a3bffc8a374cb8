/** Where a meter keeps the calls that are not yet billed. */
import { randomUUID } from "node:crypto";
import { appendFileSync, closeSync, existsSync, fsyncSync, openSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";

/** The number of changes after which the file is rewritten without its outdated lines. */
const compactAfter = 10_000;

/**
 * A store of one meter's entries, which are short strings. A meter ends the calls that it loads, so give each its own.
 * The methods may return promises. The writes of one ID never overlap.
 */
export interface Journal {
  /** Returns all entries by charge ID. The meter calls this when it starts. */
  load(): Entries | Promise<Entries>;
  /** Adds or replaces an entry. */
  save(id: string, entry: string): unknown;
  /** Removes an entry, if it exists. */
  remove(id: string): unknown;
}

export type Entries = Map<string, string> | Record<string, string>;

/** A journal that ends with its process. A crash loses the unsettled calls. */
export class MemoryJournal implements Journal {
  private readonly entries = new Map<string, string>();

  load(): Map<string, string> {
    return new Map(this.entries);
  }

  save(id: string, entry: string): void {
    this.entries.set(id, entry);
  }

  remove(id: string): void {
    this.entries.delete(id);
  }
}

/**
 * A journal that appends each change to a file, as a line of JSON. A change survives a crash of the process, but may not survive a power loss.
 *
 * The file stays closed between changes, because a second process can open and rewrite it, as during a deployment.
 */
export class FileJournal implements Journal {
  private readonly path: string;
  private changesLeft = 0;

  constructor(path: string) {
    this.path = resolve(path);
    this.rewrite();
  }

  load(): Map<string, string> {
    const text = existsSync(this.path) ? readFileSync(this.path, "utf8") : "";
    if (text !== "" && !text.startsWith("\n")) {
      throw new Error(`${this.path} is not a meter's journal`);
    }

    const entries = new Map<string, string>();
    for (const line of text.split("\n").filter(Boolean)) {
      try {
        const [id, value]: [string, unknown] = JSON.parse(line);
        if (value) {
          entries.set(id, JSON.stringify(value));
        } else {
          entries.delete(id);
        }
      } catch {
        console.warn(`${this.path} has an incomplete line: ${line}`);
      }
    }
    return entries;
  }

  save(id: string, entry: string): void {
    this.append(lineOf(id, entry));
  }

  remove(id: string): void {
    this.append(lineOf(id));
  }

  private append(line: string): void {
    appendFileSync(this.path, line);
    if (--this.changesLeft <= 0) {
      this.rewrite();
    }
  }

  /** Replaces the file in one step, so that a crash leaves the old one or the new one. */
  private rewrite(): void {
    const entries = [...this.load()];
    const replacement = `${this.path}.${randomUUID()}`;

    // A long outage leaves many entries, which are not worth rewriting every few seconds.
    this.changesLeft = Math.max(compactAfter, entries.length);

    const file = openSync(replacement, "w");
    try {
      writeFileSync(file, entries.map(([id, entry]) => lineOf(id, entry)).join(""));
      fsyncSync(file);
      renameSync(replacement, this.path);
    } finally {
      closeSync(file);
      rmSync(replacement, { force: true });
    }
  }
}

/** The line break comes first, so that a write that a full disk has cut short cannot damage the next one. */
function lineOf(id: string, entry = "null"): string {
  return `\n[${JSON.stringify(id)},${entry}]`;
}
