/**
 * Measures how long each guest's service is unreachable during a drill (a node failure caused on purpose).
 *
 * Proxmox only knows when a guest starts, not when its service responds again. So `quorum.yaml` can define a probe for
 * a guest, which is a TCP port or URL that we poll throughout the drill.
 *
 * The results from before the fault are saved as a job step, which survives a crash, but the samples are only kept in
 * memory. After a crash, the report therefore has no probe times instead of wrong ones.
 */
import { bootMs } from '../watch/signals/roster.ts'
import type { Measurements } from './job/measure.ts'
import type { DrillObserver } from './job/observe.ts'
import type { BaselineGuest, DrillContext } from './job/prepare.ts'
import type { Verification } from './job/verify.ts'

const probeIntervalMs = 250

/** A running measurement of how long the guests' probes fail. */
export interface DowntimeProbes {
  /** The HA IDs (such as `vm:100`) of the guests whose probe succeeded before the fault. */
  answering: readonly string[]
  /**
   * Waits until the probes of these running guests succeed again, because a service needs time after its guest has
   * started. Each guest gets the same time to boot that the watcher allows. Returns early if the drill is aborted.
   */
  waitForAnswers(running: Verification['ends']): Promise<void>
  /** Stops probing, and returns the measurements with each probe's downtime added. */
  addTo(measurements: Measurements): Measurements
  stop(): void
}

/**
 * Starts polling the guests' probes four times a second. A probe that already fails before the fault says nothing about
 * the drill, so it isn't polled and is reported as `probeSilent`.
 */
export async function startProbes(
  { step, drills, pollUntil, readStopRequest }: DrillContext,
  guests: readonly BaselineGuest[],
  observer: DrillObserver,
): Promise<DowntimeProbes> {
  const isFirstAttempt = !step.hasFinished('guard', 'probes')
  const probeBeforeFault = async () => {
    const answers = await drills.probe(guests.map(({ sid }) => sid))
    const notAnswering = Object.keys(answers).filter((sid) => !answers[sid])
    // Give the probes that failed a second chance.
    const secondAnswers = await drills.probe(notAnswering)
    return { ...answers, ...secondAnswers }
  }
  const answers: Record<string, boolean> = await step.run('guard', probeBeforeFault, 'probes')
  const answering = Object.keys(answers).filter((sid) => answers[sid])

  // Take a first snapshot of the cluster, which initializes the clock that we measure with.
  await observer.takeSnapshot().catch(() => {})

  // Timestamp the samples with this process's clock. We convert them to Proxmox's clock at the end, when all readings
  // of that clock are available.
  const samples: Sample[] = []
  const takeSample = async () => {
    const at = performance.now()
    samples.push({ at, answers: await drills.probe(answering) })
  }
  // Let samples overlap, so that a probe that runs into its timeout doesn't delay the next sample.
  const timer = isFirstAttempt ? setInterval(() => void takeSample().catch(() => {}), probeIntervalMs) : undefined

  return {
    answering,
    stop: () => clearInterval(timer),
    async waitForAnswers(running) {
      // Skip the wait if the job has resumed after a crash. A resumed job doesn't poll the probes, so it would never
      // see one succeed.
      if (!isFirstAttempt) return

      const isBooting = (sid: string): boolean => {
        const guest = running[sid]
        if (!guest || samples.at(-1)?.answers[sid]) return false
        return observer.clock.now() - guest.since < bootMs / 1000
      }
      const checkProbes = async (): Promise<'done' | undefined> => {
        if (await readStopRequest()) return 'done'
        return answering.some(isBooting) ? undefined : 'done'
      }
      await pollUntil(checkProbes, { intervalMs: probeIntervalMs, timeoutMs: bootMs })
    },
    addTo(measurements) {
      clearInterval(timer)
      const timedSamples = samples.map((sample) => ({ ...sample, at: observer.clock.timeAt(sample.at) }))
      const measured = { ...measurements.guests }
      // After a crash there are no samples, so only the probes that already failed beforehand are reported.
      for (const [sid, isAnswering] of Object.entries(answers)) {
        const probeSeconds = Math.round(sumUnansweredSeconds(sid, timedSamples))
        if (!isAnswering) measured[sid] = { ...measured[sid], probeSilent: true }
        else if (isFirstAttempt) {
          measured[sid] = { ...measured[sid], probeSeconds }

          // Record whether the probe has succeeded since the guest started again.
          const { upAt = Number.POSITIVE_INFINITY } = measured[sid]
          const sinceStart = timedSamples.filter(({ at }) => at > upAt)
          if (sinceStart.some(({ answers }) => answers[sid])) measured[sid].signal = 'answers'
          else if (sinceStart.length > 0) measured[sid].signal = 'silent'
        }
      }
      return { ...measurements, guests: measured }
    },
  }
}

/** One round of probing: when it began, and whether each guest's probe succeeded (by HA ID). */
interface Sample {
  at: number
  answers: Readonly<Record<string, boolean>>
}

/**
 * Adds up the periods in which a guest's probe failed, each from its first failure to the next success. A period that
 * hasn't ended counts until the last sample.
 */
export function sumUnansweredSeconds(sid: string, samples: readonly Sample[]): number {
  let total = 0
  let failingSince: number | undefined
  const ordered = samples.toSorted((a, b) => a.at - b.at)
  for (const { at, answers } of ordered) {
    if (!answers[sid]) failingSince ??= at
    else if (failingSince !== undefined) {
      total += at - failingSince
      failingSince = undefined
    }
  }
  return total + (failingSince === undefined ? 0 : ordered.at(-1)!.at - failingSince)
}
