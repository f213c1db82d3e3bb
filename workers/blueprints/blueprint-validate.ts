/**
 * The worker for `blueprint validate`. A blueprint is a file that describes a cluster. It can list drills (deliberate
 * node failures) along with expected results, such as "web1 runs on pve2 within 180 s".
 *
 * This job runs the drills in order and compares each report with the expectations. It stops after the first failed
 * drill, to avoid disturbing a faulty cluster any further.
 *
 * Each drill is a part that stores its own progress. After a crash, finished drills keep their verdict and don't
 * take a node down again, and the interrupted drill continues.
 */
import { z } from 'zod'
import { cleanUpAfterStop } from '../../src/cluster/nodes/guard/replica-sync.ts'
import { createTranslate } from '../../src/core/language.ts'
import type { Field } from '../../src/core/message.ts'
import { listLeftoversOfParts } from '../../src/core/parts.ts'
import { defineWorker, partJobId, type RunContext } from '../../src/core/worker.ts'
import { numbered } from '../../src/features/blueprints/describe.ts'
import { drillJobTexts } from '../../src/features/drills/job/texts.ts'
import { reportFailedJob } from '../../src/features/drills/report/failed-job.ts'
import drill from '../drills/drill.ts'
import { text } from './blueprint-validate.text.ts'

const expectedDrill = z.object({
  title: z.string(),
  drill: drill.payload,
  /** The maximum allowed downtime of the guests in `expect`, in seconds. */
  within: z.int(),
  /** The guests that should recover, each with its HA ID (such as `vm:100`) and the node it should end up on. */
  expect: z.array(z.object({ sid: z.string(), name: z.string(), to: z.string() })),
})
type ExpectedDrill = z.output<typeof expectedDrill>

const payloadSchema = z.object({ name: z.string(), drills: z.array(expectedDrill).min(1) })
type Context = RunContext<z.output<typeof payloadSchema>, typeof text.en>

export default defineWorker({
  payload: payloadSchema,
  permissions: drill.permissions ?? [],
  parts: ({ drills }) => drills.map((expected) => drill.job(expected.drill)),
  locks: ({ drills }) => [...new Set(drills.flatMap((expected) => drill.locks(expected.drill)))],
  text,
  steps: ['drills'],
  async run(context) {
    const { payload, step, readStopRequest, addCardFields, translate } = context
    const fields: Field[] = payload.drills.map(({ title }, i) => ({
      name: numbered(title, i),
      value: translate('waits'),
    }))

    for (const [i, expected] of payload.drills.entries()) {
      const n = i + 1
      const name = numbered(expected.title, i)
      await addCardFields([{ name, value: translate('running') }])
      await step.runPart({ n, of: payload.drills.length }, drill.job(expected.drill)).catch(async (error) => {
        await addCardFields([{ name, value: translate('unfinished') }])
        throw error
      })

      // This only reads Quorum's own store, so an unreachable cluster can't end the job before its next drill.
      const comparison = await step.verify('drills', () => compareWithReport(context, expected, n), { key: n })
      const { passed, lines } = comparison
      // Don't report a cancelled drill as failed, because it doesn't show that anything is wrong with the cluster.
      const failure = !passed && (await readStopRequest()) ? 'endedEarly' : 'failed'
      const result = translate(passed ? 'passed' : failure)

      const field = { name, value: [result, ...lines].join('\n') }
      fields[i] = field
      await addCardFields([field])
      if (passed && n < payload.drills.length) continue

      const warnings = passed ? [] : [`${expected.title}: ${lines.join('; ')}`]
      return step.finish(comparison, { values: { name: payload.name, result }, fields, warnings })
    }
    throw new RangeError('the payload has no drills')
  },
  /** Writes the report of an interrupted drill, and clears Ceph's `noout` flag if a drill left it set. */
  async cleanUp(context, upids, results, failure) {
    const translate = createTranslate(drillJobTexts[context.job.language].strings)
    try {
      for (const [i, { drill: payload }] of context.payload.drills.entries()) {
        const job = { ...context.job, id: partJobId(context.job.id, i + 1) }
        await reportFailedJob({ ...context, payload, job, translate }, results.part(i + 1), failure)
      }
    } finally {
      await cleanUpAfterStop(context, upids, results)
    }
  },
  leftovers: ({ payload, ...rest }) =>
    listLeftoversOfParts(
      payload.drills.map((expected) => drill.job(expected.drill)),
      rest,
    ),
})

/**
 * Compares a drill's report with the expectations, and returns the verdict with lines of text that explain it. To
 * pass, every expected guest must recover on the right node in time, and the drill itself must have passed.
 */
async function compareWithReport({ job, drills, translate }: Context, { expect, within }: ExpectedDrill, n: number) {
  // The drill has saved its report under the ID of its part.
  const id = partJobId(job.id, n)
  const report = (await drills.list(job.cluster)).find((candidate) => candidate.id === id)

  const guests = expect.map(({ sid, name, to }) => {
    const observed = report?.guests.find((guest) => guest.sid === sid)
    const node = observed?.to
    const seconds = observed?.downSeconds
    const values = { name, to, within }

    const isInTime = seconds !== undefined && seconds <= within
    if (node === to && isInTime) return { isMet: true, line: translate('met', { ...values, seconds }) }

    const seen = node === undefined ? translate('nowhere') : translate('ran', { node, seconds: seconds ?? '?' })
    return { isMet: false, line: translate('missed', { ...values, seen }) }
  })

  const lines = guests.map(({ line }) => line)
  const areAllMet = guests.every(({ isMet }) => isMet)
  const isAsPredicted = report?.verdict === 'passed'
  if (report?.stop !== undefined) lines.push(translate('stopped', { why: report.stop }))
  else if (areAllMet && !isAsPredicted) lines.push(translate('other', { id }))
  return { passed: areAllMet && isAsPredicted, lines }
}
