/** Tests which later jobs the real workers let past their locks. side-by-side.test.ts tests the engine's part. */
import { expect, test } from 'vitest'
import { loadCatalogue } from '../../../src/app/runtime.ts'
import { StoredSteps } from '../../../src/core/steps.ts'
import type { LaterJob } from '../../../src/core/worker.ts'

const catalogue = await loadCatalogue()
const guest = { vmid: 100, kind: 'qemu', name: 'web1' }

const onOneGuest = (action: string): LaterJob => ({ worker: 'guest-power', payload: { ...guest, action } })
const onManyGuests = (action: string): LaterJob => ({
  worker: 'guest-bulk',
  payload: { worker: 'guest-power', options: { action }, guests: [guest], limit: 1, title: action },
})

function askHolder(holder: LaterJob, later: LaterJob, steps: readonly string[] = []) {
  const stored = new StoredSteps(Object.fromEntries(steps.map((step) => [step, { result: true }])))
  return catalogue.worker(holder.worker)!.yieldsTo!(later, holder.payload, async () => stored)
}

test.for([
  ['stop', 'shutdown', 'overrule'],
  ['stop', 'reboot', 'overrule'],
  ['stop', 'start', 'wait'],
  ['stop', 'stop', 'wait'],
  ['reset', 'shutdown', 'wait'],
] as const)('a %s that meets a %s, each of one guest or of many, has to %s', async ([later, holder, expected]) => {
  for (const buildHolder of [onOneGuest, onManyGuests]) {
    for (const buildLater of [onOneGuest, onManyGuests])
      expect(await askHolder(buildHolder(holder), buildLater(later))).toBe(expected)
  }
})

test.for([
  ['node-wake', ['down'], 'share'],
  ['ha-config', ['down'], 'share'],
  ['node-power', ['down'], 'wait'],
  ['node-wake', [], 'wait'],
  ['node-wake', ['down', 'back'], 'wait'],
] as const)(
  'a %s job that meets a reboot or an update after its steps %j has to %s',
  async ([worker, steps, expected]) => {
    for (const holder of ['node-power', 'node-update'])
      expect(await askHolder({ worker: holder, payload: {} }, { worker, payload: {} }, steps)).toBe(expected)
  },
)
