/**
 * Measures a drill's downtime as the users of a guest notice it.
 *
 * Proxmox only knows when a guest's process starts, not when its service answers. A probe is a TCP port or URL of that
 * service, from quorum.yaml. The answers before the fault are stored as a step, but the samples are only in memory:
 * after a crash the report has no probe times rather than wrong ones.
 */
import type { Measurements } from './job/measure.ts'
import type { DrillObserver } from './job/observe.ts'
import type { BaselineGuest, DrillContext } from './job/prepare.ts'

const probeIntervalMs = 250
/** The iteration of the step `guard` that stores the answers before the fault. */
const firstProbeIteration = 3

/** Measures with probes for how long the users of the guests get no answer. */
export interface DowntimeProbes {
  /** Guests whose probe answered before the fault. */
  answering: readonly string[]
  /** Adds to the measurements how long each probe got no answer, and stops. */
  addTo(measurements: Measurements): Measurements
  stop(): void
}

/**
 * Asks the probes of the guests four times a second until the end of the drill. A probe that does not answer before the
 * fault says nothing about the drill, and is reported as such. If this process crashes, the report has no such times.
 */
export async function startProbes(
  { runStep, drills }: DrillContext,
  guests: readonly BaselineGuest[],
  observer: DrillObserver,
): Promise<DowntimeProbes> {
  // A step that an earlier attempt has stored does not run again, which leaves this false.
  let isFirstAttempt = false
  const probeBeforeFault = async () => {
    isFirstAttempt = true
    const answers = await drills.probe(guests.map(({ sid }) => sid))
    const notAnswering = Object.keys(answers).filter((sid) => !answers[sid])
    const secondAnswers = await drills.probe(notAnswering)
    return { ...answers, ...secondAnswers }
  }
  const answers: Record<string, boolean> = await runStep('guard', probeBeforeFault, firstProbeIteration)
  const answering = Object.keys(answers).filter((sid) => answers[sid])

  // The first snapshot sets the clock by which the seconds are counted.
  await observer.takeSnapshot().catch(() => {})

  // Samples are taken on this process's clock, and converted to Proxmox's at the end, when all its readings are known.
  const samples: Sample[] = []
  const takeSample = async () => {
    const at = performance.now()
    samples.push({ at, answers: await drills.probe(answering) })
  }
  // Samples overlap on purpose: a probe that waits for its timeout must not delay the next sample.
  const timer = isFirstAttempt ? setInterval(() => void takeSample().catch(() => {}), probeIntervalMs) : undefined

  return {
    answering,
    stop: () => clearInterval(timer),
    addTo(measurements) {
      clearInterval(timer)
      const timedSamples = samples.map((sample) => ({ ...sample, at: observer.clock.timeAt(sample.at) }))
      const measured = { ...measurements.guests }
      for (const [sid, isAnswering] of Object.entries(answers)) {
        const probeSeconds = Math.round(sumUnansweredSeconds(sid, timedSamples))
        if (!isAnswering) measured[sid] = { ...measured[sid], probeSilent: true }
        else if (isFirstAttempt) {
          measured[sid] = { ...measured[sid], probeSeconds }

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

/** When the probes were asked, and which of them answered. */
interface Sample {
  at: number
  answers: Readonly<Record<string, boolean>>
}

/** The total time without an answer: from each first failed question to the next answered one. */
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
