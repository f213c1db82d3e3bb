/** A week in which guests stop and start for every ordinary reason. The watcher polls around each piece of work. */
import { expect, test } from 'vitest'
import { crashGuest, hangGuest } from '../../../src/simulator/faults/guest-faults.ts'
import { inWholeRun, isWholeRun, sample } from '../../sample.ts'
import { OrdinarySite, vmids } from './ordinary-site.ts'
import { nightlyBackup, ordinaryWork, type Work } from './ordinary-work.ts'

const daySeconds = 86_400
/**
 * Far enough apart that the tasks of one piece of work explain nothing in the next. It is no multiple of the rounds of
 * pvestatd, HA and the poller, so each meets them at another moment.
 */
const slotSeconds = 2401.3

interface Day {
  /** How long a slow storage holds up each round of pvestatd. */
  stallSeconds: number
  work: [name: string, work: Work][]
}

const chosenNames = sample(Object.keys(ordinaryWork), { oneIn: 3, salt: 'ordinary days' })
const chosenWork = Object.entries(ordinaryWork).filter(([name]) => chosenNames.includes(name))

/** Deals the kinds of work out to these days. Each also has the nightly backup. */
function planDays(dayCount: number, stallSeconds: number): Day[] {
  return Array.from({ length: dayCount }, (_, day) => {
    const share = chosenWork.filter((_, index) => index % dayCount === day)
    return { stallSeconds, work: [['nightly backup', nightlyBackup], ...share] }
  })
}

const week = [...inWholeRun(...planDays(4, 0)), ...planDays(isWholeRun ? 3 : 1, 45)]

const listRunning = (site: OrdinarySite): number[] =>
  site.sim.nodes.flatMap(({ processes }) => [...processes.keys()]).sort((a, b) => a - b)

/** Returns a line for each piece of work that has opened an incident. */
async function passDay(site: OrdinarySite, day: Day, beginsAt: number): Promise<string[]> {
  const falseAlarms: string[] = []
  const running = listRunning(site)
  site.stallSeconds = day.stallSeconds

  for (const [slot, [name, work]] of day.work.entries()) {
    const { incidents, events } = site.lab
    const eventCount = events.length
    await site.skipTo(beginsAt + slot * slotSeconds)
    await work(site)
    await site.settle()

    expect(listRunning(site), name).toEqual(running)
    if (site.lab.incidents.length === incidents.length) continue

    const reported = events.slice(eventCount).map(({ kind, guest }) => `${kind} ${guest}`)
    falseAlarms.push(`${name}, with stalls of ${day.stallSeconds} s: ${reported.join(', ')}`)
  }
  return falseAlarms
}

test('ordinary days open no incident, and a crash and a hang after them do', async () => {
  const site = await OrdinarySite.start()
  const weekBeginsAt = site.sim.clock.now()
  // Nothing is polled in the rest of a day, but HA's rounds in it take much processor time.
  const findBeginOfDay = (index: number) =>
    isWholeRun ? weekBeginsAt + index * daySeconds : site.sim.clock.now() + slotSeconds

  const falseAlarms: string[] = []
  for (const [index, day] of week.entries()) {
    falseAlarms.push(...(await passDay(site, day, findBeginOfDay(index))))
  }
  expect(falseAlarms).toEqual([])
  expect(site.lab.incidents).toEqual([])

  site.stallSeconds = 0
  await site.skipTo(findBeginOfDay(7))
  crashGuest(site.sim, vmids.vm)
  await site.settle()

  expect(site.lab.incidents).toHaveLength(1)
  expect(site.lab.events.at(-1)).toMatchObject({ kind: 'guest.died', guest: `vm:${vmids.vm}` })

  hangGuest(site.sim, vmids.haVm)
  await site.watch(300)
  expect(site.lab.events.at(-1)).toMatchObject({ kind: 'guest.agent-silent', guest: `vm:${vmids.haVm}` })
})
