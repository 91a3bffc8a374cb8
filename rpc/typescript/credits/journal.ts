/** The file in which meter.ts keeps the calls that are not yet billed. Copy it with that file. */
import { appendFileSync, closeSync, existsSync, fsyncSync, openSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";

/** The number of changes after which the file is rewritten without its outdated lines. */
const compactAfter = 10_000;

/** A map that appends each change to a file, as a line of JSON. A change survives a crash of the process, but may not survive a power loss. */
export class Journal<Value> {
  private readonly values = new Map<string, Value>();
  private file: number;
  private changes = 0;

  constructor(private readonly path: string) {
    lock(`${path}.lock`);

    const text = existsSync(path) ? readFileSync(path, "utf8") : "";
    for (const line of text.split("\n").filter(Boolean)) {
      try {
        const [id, value]: [string, Value?] = JSON.parse(line);
        this.apply(id, value);
      } catch {
        console.warn(`${path} has an incomplete line: ${line}`);
      }
    }

    this.file = this.rewrite();
  }

  get(id: string): Value | undefined {
    return this.values.get(id);
  }

  entries(): [string, Value][] {
    return [...this.values];
  }

  set(id: string, value: Value): void {
    this.write(id, value);
  }

  delete(id: string): void {
    this.write(id);
  }

  close(): void {
    closeSync(this.file);
    this.file = -1; // the system gives the old number to another file
    rmSync(`${this.path}.lock`, { force: true });
  }

  private write(id: string, value?: Value): void {
    appendFileSync(this.file, lineOf(id, value));
    this.apply(id, value);

    if (++this.changes >= compactAfter) {
      const outdated = this.file;
      this.file = this.rewrite();
      closeSync(outdated);
    }
  }

  private apply(id: string, value?: Value): void {
    if (value) {
      this.values.set(id, value);
    } else {
      this.values.delete(id);
    }
  }

  /** Replaces the file in one step, so that a crash leaves the old one or the new one. Returns the open file. */
  private rewrite(): number {
    this.changes = 0;

    const file = openSync(`${this.path}.new`, "w");
    writeFileSync(file, this.entries().map(([id, value]) => lineOf(id, value)).join(""));
    fsyncSync(file);

    renameSync(`${this.path}.new`, this.path);
    return file;
  }
}

/** The line break comes first, so that a write that a full disk has cut short cannot damage the next one. */
function lineOf(id: string, value: unknown): string {
  return `\n${JSON.stringify([id, value])}`;
}

/** Keeps out the other processes of this machine or container. They would settle the calls that this one is still running. */
function lock(path: string): void {
  if (existsSync(path)) {
    // A container that restarts gives its process the same ID again.
    const owner = Number(readFileSync(path, "utf8"));
    if (owner > 0 && owner !== process.pid && isAlive(owner)) {
      throw new Error(`process ${owner} holds ${path}: give each process its own journal`);
    }
    rmSync(path);
  }

  writeFileSync(path, String(process.pid), { flag: "wx" });
}

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0); // the signal 0 only checks
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}
