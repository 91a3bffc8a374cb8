/** Where a meter keeps the calls that are not yet billed. */
import { appendFileSync, closeSync, existsSync, fsyncSync, openSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";

/** The number of changes after which the file is rewritten without its outdated lines. */
const compactAfter = 10_000;

/** The lock files of this process. */
const locked = new Set<string>();

/**
 * A store of one meter's entries, which are short strings. Two meters must never use the same entries at once.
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

/** A journal that appends each change to a file, as a line of JSON. A change survives a crash of the process, but may not survive a power loss. */
export class FileJournal implements Journal {
  private readonly entries = new Map<string, string>();
  private readonly path: string;
  private file: number;
  private changes = 0;

  constructor(path: string) {
    this.path = resolve(path);
    lock(`${this.path}.lock`);

    try {
      this.read();
      this.file = this.rewrite();
    } catch (error) {
      unlock(`${this.path}.lock`);
      throw error;
    }
  }

  load(): Map<string, string> {
    return new Map(this.entries);
  }

  save(id: string, entry: string): void {
    this.write(id, entry);
  }

  remove(id: string): void {
    this.write(id);
  }

  close(): void {
    closeSync(this.file);
    this.file = -1; // the system gives the old number to another file
    unlock(`${this.path}.lock`);
  }

  private read(): void {
    const text = existsSync(this.path) ? readFileSync(this.path, "utf8") : "";
    if (text !== "" && !text.startsWith("\n")) {
      throw new Error(`${this.path} is not a meter's journal`);
    }

    for (const line of text.split("\n").filter(Boolean)) {
      try {
        const [id, value]: [string, unknown] = JSON.parse(line);
        this.apply(id, value ? JSON.stringify(value) : undefined);
      } catch {
        console.warn(`${this.path} has an incomplete line: ${line}`);
      }
    }
  }

  private write(id: string, entry?: string): void {
    appendFileSync(this.file, lineOf(id, entry));
    this.apply(id, entry);

    // A long outage leaves many entries, which are not worth rewriting every few seconds.
    if (++this.changes >= Math.max(compactAfter, this.entries.size)) {
      const outdated = this.file;
      this.file = this.rewrite();
      closeSync(outdated);
    }
  }

  private apply(id: string, entry?: string): void {
    if (entry) {
      this.entries.set(id, entry);
    } else {
      this.entries.delete(id);
    }
  }

  /** Replaces the file in one step, so that a crash leaves the old one or the new one. Returns the open file. */
  private rewrite(): number {
    this.changes = 0;

    const file = openSync(`${this.path}.new`, "w");
    try {
      writeFileSync(file, [...this.entries].map(([id, entry]) => lineOf(id, entry)).join(""));
      fsyncSync(file);
      renameSync(`${this.path}.new`, this.path);
    } catch (error) {
      closeSync(file);
      throw error;
    }
    return file;
  }
}

/** The line break comes first, so that a write that a full disk has cut short cannot damage the next one. */
function lineOf(id: string, entry = "null"): string {
  return `\n[${JSON.stringify(id)},${entry}]`;
}

/** Keeps out the other meters of this machine or container. They would settle the calls that this one is still running. */
function lock(path: string): void {
  if (locked.has(path)) {
    throw new Error(`another meter of this process holds ${path}: create one meter, and share it`);
  }

  if (existsSync(path)) {
    // A container that restarts gives its process the same ID again.
    const owner = Number(readFileSync(path, "utf8"));
    if (owner > 0 && owner !== process.pid && isAlive(owner)) {
      throw new Error(`process ${owner} holds ${path}: give each process its own journal`);
    }
    rmSync(path);
  }

  writeFileSync(path, String(process.pid), { flag: "wx" });
  locked.add(path);
}

function unlock(path: string): void {
  locked.delete(path);
  rmSync(path, { force: true });
}

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0); // the signal 0 only checks
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}
