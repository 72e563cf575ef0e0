import { setTimeout } from 'node:timers/promises';
import { Injectable, Logger, type OnModuleDestroy, type OnModuleInit } from '@nestjs/common';
import { type Job, Queue, type Worker } from 'blipmq';

interface Export {
  customer: number;
}

@Injectable()
export class ExportsService implements OnModuleInit, OnModuleDestroy {
  readonly queue = new Queue<Export, string>('exports');
  private worker?: Worker;

  onModuleInit(): void {
    // NestJS handles the signals, and calls onModuleDestroy.
    this.worker = this.queue.work((job) => this.run(job), { signals: false });
  }

  async onModuleDestroy(): Promise<void> {
    await this.worker?.close();
  }

  async run(job: Job<Export>): Promise<string> {
    Logger.log(`exporting for customer ${job.data.customer}`);
    await setTimeout(1000); // Stands for the real work.
    return `export for customer ${job.data.customer}`;
  }
}
