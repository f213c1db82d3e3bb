/**
 * The baseline for the job overhead benchmark: a plain BullMQ worker with Quorum's settings. It runs as a forked
 * process and receives its parameters over IPC.
 */
import { Worker } from 'bullmq'
import { parseRedisUrl } from '../../../src/config/redis-url.ts'
import { takeover } from '../../../src/engine/store/queues.ts'
import { connect } from '../../../src/engine/store/redis.ts'

export interface BareOrders {
  redisUrl: string
  prefix: string
}

export interface Started {
  id: string
  /** When the job started, in nanoseconds of the machine's monotonic clock, which all processes share. */
  at: string
}

export const bareQueue = 'bare'

/** Starts the worker. Its jobs do nothing except send their start time to the parent process. */
export function main(): void {
  process.once('message', async ({ redisUrl, prefix }: BareOrders) => {
    const connection = connect(parseRedisUrl(redisUrl), 'queue', () => {})
    const worker = new Worker(
      bareQueue,
      async (job) => {
        const started: Started = { id: job.id ?? '', at: String(process.hrtime.bigint()) }
        process.send?.(started)
      },
      { connection: connection as never, prefix, ...takeover },
    )
    worker.on('error', () => {})
    await worker.waitUntilReady()
    process.send?.('ready')
  })
  process.once('disconnect', () => process.exit(0))
}
