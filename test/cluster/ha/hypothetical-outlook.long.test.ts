/** A reader must not take the answer of `impact` for a failure that has happened. */
import { describe, expect, onTestFinished, test } from 'vitest'
import { hasNoTarget, isBlockedByHardware } from '../../../src/cluster/ha/prediction/codes.ts'
import { type Prediction, toOutlookGuests } from '../../../src/cluster/ha/prediction/impact.ts'
import { describeOutlook } from '../../../src/cluster/ha/prediction/outlook.ts'
import { prepareExamples } from '../../commands/fixtures/example-cluster.ts'
import { CommandHarness, strings } from '../../commands/fixtures/harness.ts'

const codes = Object.keys(strings.en.ha.impact.predictions) as Prediction['code'][]
const stateCodes = ['not-ha', 'ignored', 'in-error', 'disarmed', 'no-manager', 'is-frozen', 'not-taken', 'dead-lrm']

function outcomeOf(code: Prediction['code']): Prediction['outcome'] {
  if (code.startsWith('recovered') || code === 'after-failed-start') return 'moves'
  if (hasNoTarget({ code }) || stateCodes.includes(code)) return 'down'
  return isBlockedByHardware({ code }) && code !== 'may-not-start' ? 'down' : 'unknown'
}

const guests = codes.flatMap((code) =>
  [{}, { tried: 'pve2' }].flatMap((values) =>
    toOutlookGuests({ sid: 'vm:100', name: 'web1', to: 'pve2', outcome: outcomeOf(code), code, values } as Prediction),
  ),
)

describe.each([
  ['en', /\bwould\b/],
  ['es', /ría/],
] as const)('in %s', (language, conditional) => {
  test.each([{ hasQuorum: true }, { hasQuorum: false }, { hasQuorum: true, isHaDisarmed: true }])(
    'every forecast for a node that has not failed is in the conditional: %o',
    (cluster) => {
      const { next } = describeOutlook(
        { ...cluster, node: { name: 'pve1', state: 'offline' }, guests, isHypothetical: true },
        { strings: strings[language], language },
      )
      expect(next.split('. ').filter((sentence) => !conditional.test(sentence))).toEqual([])
    },
  )

  test('`impact` opens with what would happen', async () => {
    const harness = await CommandHarness.open()
    onTestFinished(() => harness.close())
    await prepareExamples(harness.sim.cluster, harness.proxmox)

    expect((await harness.say('impact pve1', 'viewer', language)).text).toMatch(conditional)
  })
})
