import { expect, test } from 'vitest'
import { toTextUrl } from '../../../src/engine/messaging/private-pictures.ts'
import { toPlainNotes } from '../../../src/features/screen/notes.ts'
import { addBareVm } from '../health/healthy-cluster.ts'
import { open } from '../health/open-health.ts'

const expiryLine = 'Quorum expiry: 2030-01-31T12:00:00.000Z'

async function openWith(description: string) {
  const { harness, sim } = await open()
  addBareVm(sim, 100, { state: 'running', keys: { description } })
  addBareVm(sim, 101, { keys: { description: `Quorum job j-1\n${expiryLine}` } })
  await sim.clock.advance(40)
  return { harness, sim }
}

test.each([
  [`Shop\n${expiryLine}`, 'Shop'],
  ["<div align='center'>\n <a href='x'><img src='y'/></a>\n<h2>R&amp;D</h2>Ana<br/>Luis</div>", 'R&D\nAna\nLuis'],
  ['<style>p {}</style><!-- old -->a\u0007b', 'a b'],
  ['<ana@example.com> x<9z>&y', '<ana@example.com> x<9z>&y'],
])('%j is shown as %j', (description, shown) => {
  expect(toPlainNotes(description)).toBe(shown)
})

test.each(['vm show', 'why'])('%s has the button only with notes, and only for an operator', async (command) => {
  const { harness, sim } = await openWith('Shop')
  let readCount = 0
  sim.intercept = (call, carryOut) => {
    if (call.path.endsWith('/100/config')) readCount++
    return carryOut()
  }
  const findButton = async (vmid: number, who: string) =>
    (await harness.say(`${command} ${vmid}`, who)).actions?.find(({ label }) => label === 'Notes')

  expect(await findButton(100, 'operator')).toMatchObject({ line: 'vm show 100 notes:true' })
  expect(readCount).toBe(1)
  expect(await findButton(100, 'viewer')).toBeUndefined()
  expect(await findButton(101, 'operator')).toBeUndefined()
})

test('a viewer is refused', async () => {
  const { harness } = await openWith('Shop')
  expect((await harness.say('vm show 100 notes:true', 'viewer')).error?.code).toBe('not-allowed')
})

test('long notes are cut, and cannot be shared like a screen', async () => {
  const { harness } = await openWith('ñ'.repeat(2000))
  const card = await harness.say('vm show 100 notes:true')
  expect(card).toMatchObject({ onlyTo: 'web:operator', text: expect.stringContaining('Proxmox has the rest') })
  expect((await harness.services.screens.pictures.find('p-0'))?.url).toBe(toTextUrl('ñ'.repeat(1500)))
  expect((await harness.say('vm screen 100 publish:p-0')).error?.code).toBe('no-such-picture')
})
