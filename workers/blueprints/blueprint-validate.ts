/**
 * Runs the drills of a blueprint (a file that describes a cluster) and compares their results with its expectations.
 *
 * An expectation is, for example, "web1 runs on pve2 within 180 s". The job stops after the first failed drill, so that
 * a faulty cluster is not disturbed further.
 *
 * Each drill is a child job with stored steps of its own. After a crash, finished drills break nothing again and keep
 * their stored verdict, and the interrupted one continues.
 */
import { z } from 'zod'
import { cleanUpNoout } from '../../src/cluster/ceph/noout.ts'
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

const expectedDrill = z.object({
  title: z.string(),
  drill: drill.payload,
  /** Maximum downtime of the expected guests, in seconds. */
  within: z.int(),
  expect: z.array(z.object({ sid: z.string(), name: z.string(), to: z.string() })),
})
type ExpectedDrill = z.output<typeof expectedDrill>

export default defineWorker({
  payload: z.object({ name: z.string(), drills: z.array(expectedDrill).min(1) }),
  permissions: drill.permissions ?? [],
  parts: ({ drills }) => drills.map((expected) => drill.job(expected.drill)),
  locks: ({ drills }) => [...new Set(drills.flatMap((expected) => drill.locks(expected.drill)))],
  text: {
    en: {
      steps: { drills: 'Drills' },
      done: 'Validation of blueprint {name}: {result}',
      strings: {
        running: 'running',
        unfinished: 'not finished',
        waits: 'not started',
        passed: 'passed',
        failed: 'FAILED',
        endedEarly: 'ended early',
        met: '{name} started on {to} in {seconds} s (expected: {to}, within {within} s)',
        missed: '{name}: {seen} (expected: {to}, within {within} s)',
        ran: 'started on {node} in {seconds} s',
        nowhere: 'not started',
        stopped: 'stopped: {why}',
        other: 'not everything happened as predicted. See: drill report {id}',
      },
    },
    es: {
      steps: { drills: 'Simulacros' },
      done: 'Validación del plano {name}: {result}',
      strings: {
        running: 'en curso',
        unfinished: 'sin terminar',
        waits: 'sin empezar',
        passed: 'superada',
        failed: 'FALLIDA',
        endedEarly: 'terminada antes de tiempo',
        met: '{name} se inició en {to} en {seconds} s (esperado: {to}, en {within} s)',
        missed: '{name}: {seen} (esperado: {to}, en {within} s)',
        ran: 'se inició en {node} en {seconds} s',
        nowhere: 'no se inició',
        stopped: 'detenido: {why}',
        other: 'no todo ocurrió como estaba previsto. Mira: drill report {id}',
      },
    },
  },
  async run({ payload, job, drills, runChild, runStep, readStopRequest, addCardFields, translate }) {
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
      await runChild({ n: i + 1, of: payload.drills.length }, drill.job(expected.drill)).catch(async (error) => {
        await addCardFields([{ ...field, value: translate('unfinished') }])
        throw error
      })

      const drillId = partJobId(job.id, i + 1)
      const findReport = async () => (await drills.list(job.cluster)).find((report) => report.id === drillId)
      const { passed, lines } = await runStep(
        'drills',
        async () => compare(expected, await findReport(), drillId),
        i + 1,
      )

      // A cancelled drill proves nothing against the cluster.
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

    function compare({ expect, within }: ExpectedDrill, report: DrillReport | undefined, id: string) {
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
  async cleanUp(context, upids, results, failure) {
    const translate = createTranslate(drillJobTexts[context.job.language].strings)
    try {
      for (const [i, { drill: payload }] of context.payload.drills.entries()) {
        const job = { ...context.job, id: partJobId(context.job.id, i + 1) }
        await reportFailedJob({ ...context, payload, job, translate }, results.child(i + 1), failure)
      }
    } finally {
      await cleanUpNoout(context, upids, results)
    }
  },
  leftovers: ({ payload, ...rest }) =>
    listLeftoversOfParts(
      payload.drills.map((expected) => drill.job(expected.drill)),
      rest,
    ),
})
