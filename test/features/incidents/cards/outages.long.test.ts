/** What the card says about the nodes and guests of a simulated cluster that loses a node or its quorum. */
import { describe, expect, test, vi } from 'vitest'
import type { Message } from '../../../../src/core/message.ts'
import { visibleText } from '../../../card-text.ts'
import { buttons, field, guests, mail, startLab } from './outage-site.ts'

describe('a loss of quorum', () => {
  test.each([2, 14])('says of each guest since when it is down, polled every %i s', async (pollSeconds) => {
    const lab = await startLab({ guests: [...guests, mail], pollSeconds })
    lab.apply('cutPower', 'pve2', 'pve3')
    const cardsWithWebDown: Message[] = []
    lab.afterPoll = () => {
      if (/web[^.]* down or unreachable/.test(lab.incidents[0] ? lab.card().text! : ''))
        cardsWithWebDown.push(lab.card())
    }
    await lab.pass(200)

    expect(cardsWithWebDown).not.toEqual([])
    for (const card of cardsWithWebDown) {
      expect(card.text).toMatch(/mail is down or unreachable since 1 Jan, 00:01 UTC\. web and db are .* 00:02 UTC\./)
      expect(card.text).toContain('pve1 has probably reset itself')
      expect(field(card, 'What happens next')).not.toContain('resets itself')
    }
  })

  test('resets no node and causes no downtime without HA', async () => {
    const lab = await startLab({ guests: guests.slice(1) })
    lab.apply('cutPower', 'pve2', 'pve3')
    await lab.pass(16)
    expect(field(lab.card(), 'What happens next')).toMatch(/^Until quorum is back/)
    await lab.pass(120)
    lab.apply('powerOn', 'pve2', 'pve3')
    await lab.pass(30)
    expect(visibleText(lab.card())).toContain('pve2 is still booting. pve3 is still booting.')
    await lab.pass(30)
    expect(lab.card()).toMatchObject({ state: 'ok', text: 'db is running.' })
  })

  test('blames the cluster network if all nodes respond', async () => {
    const lab = await startLab({ reachesCutNodes: true })
    lab.apply('cutNetwork', 'pve2', 'pve3')
    await lab.pass(16)
    expect(field(lab.card(), 'What to do')).toMatch(/^Check the cluster network/)
    expect(buttons(lab.card())).toEqual([])
  })

  test('is not reported when two of five nodes are cut off and are asked first', async () => {
    const lab = await startLab({ nodeCount: 5, reachesCutNodes: true })
    lab.apply('cutNetwork', 'pve1', 'pve2')
    await lab.pass(20)
    expect(lab.incidents.map(({ subject }) => subject).sort()).toEqual(['node pve1', 'node pve2'])
  })
})

describe('a lost node', () => {
  test('that answers is said to be on, and its guests are down only from its reset', async () => {
    const lab = await startLab({ reachesCutNodes: true })
    let stoppedSeconds = 0
    lab.afterPoll = () => {
      if (!lab.runningOn(100)) stoppedSeconds += 2
    }
    lab.apply('cutNetwork', 'pve1')
    await lab.pass(20)
    expect(lab.card().title).toMatch(/^Node pve1 cut off from the cluster/)
    expect(lab.card().text).toMatch(/^pve1 is on, but cut off from the cluster\. web and db are still running\.$/m)
    expect(field(lab.card(), 'What happens next')).toMatch(/^pve1 resets itself/)
    expect(visibleText(lab.card())).not.toMatch(/power/i)

    await lab.pass(280)
    expect(lab.card().text).toContain('pve1 is on, but cut off from the cluster. db is not running.')
    const { affected, timeline } = lab.incidents[0]!
    const onCard = affected.find(({ name }) => name === 'web')!
    const inThread = timeline.find(({ event }) => event?.kind === 'guest.running')!.event!
    for (const { downSeconds } of [onCard, inThread]) expect(Math.abs(downSeconds! - stoppedSeconds)).toBeLessThan(10)
  })

  test('that has missed a reading keeps the time of its reset, which no worker sees', async () => {
    const lab = await startLab({ reachesCutNodes: true })
    lab.apply('cutNetwork', 'pve1')
    const resetAtMs = lab.now() + 60_000
    await lab.pass(30)
    const asking = vi.spyOn(lab.proxmox, 'cutOffNodes').mockResolvedValue([])
    await lab.pass(8)
    expect(lab.card().text).not.toContain('still running')
    asking.mockRestore()
    await lab.pass(8)
    expect(lab.card().text).toContain('still running')

    await lab.sim.clock.advance(70)
    await lab.pass(8)
    const { downSince } = lab.incidents[0]!.affected.find(({ name }) => name === 'web')!
    expect(Math.abs(Date.parse(downSince!) - resetAtMs)).toBeLessThan(20_000)
  })

  test('may only be unreachable: its guest is not called stopped, and has had no downtime', async () => {
    const lab = await startLab({ guests: [mail] })
    lab.apply('cutNetwork', 'pve2')
    await lab.pass(400)
    expect(lab.card().text).toMatch(/^mail is down or unreachable since/)
    expect(field(lab.card(), 'What to do')).toContain('or check its network cable')
    lab.apply('healNetwork', 'pve2')
    await lab.pass(20)
    expect(lab.card()).toMatchObject({ state: 'ok', text: 'mail is running.' })
  })

  test('is promised no recovery while all other nodes are in maintenance mode', async () => {
    const lab = await startLab({ guests: guests.slice(0, 1) })
    lab.sim.nodes[0]!.config.ha.commands.push('node-maintenance enable pve2', 'node-maintenance enable pve3')
    await lab.pass(60)
    await lab.readStartBlockers()
    lab.apply('cutPower', 'pve1')
    await lab.pass(16)
    expect(field(lab.card(), 'What happens next')).toContain('maintenance mode')
    expect(field(lab.card(), 'What happens next')).not.toContain('HA restarts')
  })

  test('has its guests named by a worker that starts after Proxmox has dropped the names', async () => {
    const lab = await startLab()
    lab.apply('cutPower', 'pve1')
    await lab.sim.clock.advance(400)
    lab.restartWorker()
    await lab.pass(10)
    expect(lab.card().text).toMatch(/^db is down or unreachable since/)
  })

  test('does not count a guest that somebody stopped a moment before', async () => {
    const lab = await startLab()
    await lab.call('POST', '/nodes/pve1/qemu/101/status/stop')
    await lab.pass(4)
    lab.apply('cutPower', 'pve1')
    await lab.pass(12)
    expect(lab.card().text).toMatch(/^web is down or unreachable since/)
  })

  test('does not take a new VM with the same VMID for its guest', async () => {
    const lab = await startLab({ guests: [mail] })
    lab.apply('cutPower', 'pve2')
    await lab.pass(30)
    lab.apply('powerOn', 'pve2')
    await lab.pass(90)
    await lab.call('DELETE', '/nodes/pve2/qemu/103')
    await lab.sim.clock.advance(5)
    await lab.call('POST', '/nodes/pve2/qemu', { vmid: 103, name: 'mail', start: 1 })
    await lab.sim.clock.advance(15)
    await lab.pass(10)
    expect(lab.runningOn(103)).toBeDefined()
    expect(lab.card()).toMatchObject({ state: 'ok', text: 'mail was deleted.' })
  })
})
