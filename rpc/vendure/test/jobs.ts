import type { Job, JobData } from "@vendure/core";
import { InMemoryJobQueueStrategy } from "@vendure/core/dist/job-queue/in-memory-job-queue-strategy.js";

/** A job queue that runs only when a test says so. sql.js has one connection, so no job may overlap a request. */
export class Jobs extends InMemoryJobQueueStrategy {
  private process!: (job: Job) => Promise<unknown>;

  override async start<Data extends JobData<Data>>(name: string, process: (job: Job<Data>) => Promise<unknown>): Promise<void> {
    if (name === "coffer") {
      this.process = process;
    }
  }

  /** Gives each of the plugin's jobs one attempt, and returns the number that remain. */
  async run(): Promise<number> {
    for (const job of this.waiting()) {
      job.start();
      await this.process(job).then(
        () => job.complete(),
        (error) => job.fail(error),
      );
    }
    return this.waiting().length;
  }

  private waiting(): Job[] {
    return [...this.jobs.values()].filter((job) => job.queueName === "coffer" && !job.isSettled);
  }
}
