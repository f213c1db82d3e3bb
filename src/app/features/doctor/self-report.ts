/**
 * Reports the state of this process every two seconds, and reads that of the others.
 *
 * This is the clock of all background loops, and so none of them. It can fail only with Redis, which has its own alarm.
 */
import { hostname } from 'node:os'
import { bestEffort } from '../../../core/observed.ts'
import { pause } from '../../../core/pause.ts'
import { formatLoopId, isCritical } from '../../../engine/loops/list.ts'
import { type BrokenLoop, listBrokenLoops, type ProcessReport } from '../../../engine/loops/process-reports.ts'
import { openIncidents } from '../incidents/incidents.ts'
import type { ProcessContext, RunningInBot } from '../types.ts'
import { LoopCards } from './loop-cards.ts'

/** Reports expire during an outage of Redis. After so many of its own, a process can expect those of the others. */
const reportsUntilComplete = 3

export function startSelfReport({ runtime, lab }: ProcessContext, role: ProcessReport['role']): RunningInBot {
  const { loops, processReports, unneededSecrets, log } = runtime
  const intervalMs = loops.tickIntervalMs
  const stopping = new AbortController()
  let brokenLoops: BrokenLoop[] = []
  let reportsInARow = 0

  async function reportUntilStopped(): Promise<void> {
    while (!stopping.signal.aborted) {
      const elapsedMs = reportsInARow > 0 ? intervalMs : 0
      try {
        await processReports.post(runtime.process, {
          role,
          host: hostname(),
          loops: loops.tick(elapsedMs),
          unneededSecrets,
        })
        brokenLoops = listBrokenLoops(await processReports.list())
        reportsInARow += 1
      } catch (err) {
        log.warn({ err }, 'the state of this process could not be reported')
        reportsInARow = 0
      }
      await pause(intervalMs, stopping.signal)
    }
  }

  const cards = new LoopCards(runtime, openIncidents(runtime, lab).posts)
  loops.start({ name: 'loop-cards', intervalMs }, () => cards.update(() => reportsInARow >= reportsUntilComplete))
  void reportUntilStopped()

  return {
    failingParts: () => Object.fromEntries(brokenLoops.filter(isCritical).map((loop) => [formatLoopId(loop), false])),
    async close(): Promise<void> {
      stopping.abort()
      await bestEffort(processReports.remove(runtime.process), 'the report then expires')
    },
  }
}
