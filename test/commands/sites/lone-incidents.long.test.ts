/** The incident cards of a site with one host, from the real watcher. */
import { expect, test } from 'vitest'
import { crashGuest, freezeVm, haltVm } from '../../../src/simulator/faults/guest-faults.ts'
import { OutageLab } from '../../features/incidents/outage-lab.ts'

/** The faults, by what a card must say of them. */
const stories: Record<string, ((lab: OutageLab) => void)[]> = {
  'VM 100 (db) stopped': [({ sim }) => crashGuest(sim, 100)],
  'VM 100 (db) is not running normally': [({ sim }) => freezeVm(sim, 100), ({ sim }) => haltVm(sim, 100)],
  'pve1 is off or unreachable': [(lab) => lab.apply('cutPower', 'pve1'), (lab) => lab.apply('powerOn', 'pve1')],
}

test.for(Object.entries(stories))('one open incident says nothing of HA or votes: %s', async ([says, steps]) => {
  const lab = await OutageLab.start({
    nodeCount: 1,
    guests: [{ vmid: 100, name: 'db', node: 'pve1', start: 'by hand' }],
  })

  const cards = new Set<string>()
  lab.afterPoll = () => {
    for (const incident of lab.allCards) cards.add(JSON.stringify([lab.card(incident), lab.card(incident, 'es')]))
  }
  for (const step of steps) {
    step(lab)
    await lab.pass(200)
  }

  expect(lab.incidents).toMatchObject([{ state: 'open' }])
  expect([...cards].join()).toContain(says)
  expect([...cards].join()).not.toMatch(/\bHA\b|qu[oó]rum|fenc|other node/)
})
