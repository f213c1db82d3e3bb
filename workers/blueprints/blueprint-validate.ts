/**
 * The worker for `blueprint validate`. A blueprint is a file that describes a cluster. It can list drills (deliberate
 * node failures) along with expected results, such as "web1 runs on pve2 within 180 s".
 *
 * This job runs the drills in order and compares each report with the expectations. It stops after the first failed
 * drill, to avoid disturbing a faulty cluster any further.
 *
 * Each drill is a child job that stores its own progress. After a crash, finished drills keep their verdict and don't
 * take a node down again, and the interrupted drill continues.
 */
import { z } from 'zod'
import { cleanUpAfterStop } from '../../src/cluster/nodes/guard/replica-sync.ts'
import { createTranslate } from '../../src/core/language.ts'
import type { Field } from '../../src/core/message.ts'
import { known } from '../../src/core/observed.ts'
import { listLeftoversOfParts } from '../../src/core/parts.ts'
import { defineWorker, partJobId } from '../../src/core/worker.ts'
import { numbered } from '../../src/features/blueprints/describe.ts'
import { drillJobTexts } from '../../src/features/drills/job/texts.ts'
import { reportFailedJob } from '../../src/features/drills/report/failed-job.ts'
import type { DrillReport } from '../../src/features/drills/report/report.ts'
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

export default defineWorker({
  payload: z.object({ name: z.string(), drills: z.array(expectedDrill).min(1) }),
  permissions: drill.permissions ?? [],
  parts: ({ drills }) => drills.map((expected) => drill.job(expected.drill)),
  locks: ({ drills }) => [...new Set(drills.flatMap((expected) => drill.locks(expected.drill)))],
  text,
  steps: ['drills'],
  async run({ payload, job, drills, step, readStopRequest, addCardFields, translate }) {
    const { name } = payload
    const fields: Field[] = payload.drills.map(({ title }, i) => ({
      name: numbered(title, i),
      value: translate('waits'),
    }))
    const warnings: string[] = []
    let passedCount = 0
    let verdict: 'passed' | 'failed' | 'endedEarly' = 'passed'

    for (const [i, expected] of payload.drills.entries()) {
      const field = fields[i]!
      await addCardFields([{ ...field, value: translate('running') }])
      // Run the drill. It saves its report under the child job's ID, where we look it up to get the verdict.
      await step.runPart({ n: i + 1, of: payload.drills.length }, drill.job(expected.drill)).catch(async (error) => {
        await addCardFields([{ ...field, value: translate('unfinished') }])
        throw error
      })

      const drillId = partJobId(job.id, i + 1)
      const findReport = async () => (await drills.list(job.cluster)).find((report) => report.id === drillId)
      const { passed, lines } = await step.run(
        'drills',
        async () => compareWithReport(expected, await findReport(), drillId),
        i + 1,
      )

      // Don't report a cancelled drill as failed, because it doesn't show that anything is wrong with the cluster.
      if (!passed) verdict = (await readStopRequest()) ? 'endedEarly' : 'failed'
      field.value = [translate(verdict), ...lines].join('\n')
      await addCardFields([field])
      if (!passed) {
        warnings.push(`${expected.title}: ${lines.join('; ')}`)
        break
      }
      passedCount++
    }

    const result = translate(verdict)
    return { verified: known({ passedCount }), values: { name, result }, fields, warnings }

    /**
     * Compares a drill's report with the expectations, and returns the verdict with lines of text that explain it. To
     * pass, every expected guest must recover on the right node in time, and the drill itself must have passed.
     */
    function compareWithReport({ expect, within }: ExpectedDrill, report: DrillReport | undefined, id: string) {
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
