/**
 * Publishes the status of this process's background loops to Redis every two seconds, and reads the reports of the
 * other processes. Broken loops are announced in the chat, and critical ones also fail `/readyz`.
 *
 * The reporting advances the clock that all monitored loops are measured by, so it can't be a monitored loop itself. It
 * can only fail if Redis does, and Redis has its own alarm.
 */
import { hostname } from 'node:os'
import { bestEffort } from '../../../core/observed.ts'
import { pause } from '../../../core/pause.ts'
import { formatLoopId, isCritical } from '../../../engine/loops/list.ts'
import { type BrokenLoop, listBrokenLoops, type ProcessReport } from '../../../engine/loops/process-reports.ts'
import { openIncidents } from '../incidents/incidents.ts'
import type { ProcessContext, RunningInBot } from '../types.ts'
import { LoopCards } from './loop-cards.ts'

/**
 * How many consecutive reports we must post before we assume that the other processes have posted theirs. This matters
 * after a Redis outage, during which all reports expire.
 */
const reportsUntilComplete = 3

export function startSelfReport({ runtime, lab }: ProcessContext, role: ProcessReport['role']): RunningInBot {
  const { loops, processReports, unneededSecrets, log } = runtime
  const intervalMs = loops.tickIntervalMs
  const stopping = new AbortController()
  let brokenLoops: BrokenLoop[] = []
  let reportsInARow = 0

  async function reportUntilStopped(): Promise<void> {
    while (!stopping.signal.aborted) {
      // Don't advance the loops' clock after a failed report, so that a Redis outage doesn't make them look broken.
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
