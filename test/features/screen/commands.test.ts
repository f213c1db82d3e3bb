import { describe, expect, onTestFinished, test } from 'vitest'
import { harness, keysSent, labelsOf, useScreenSite, web1, writes } from './screen-site.ts'

useScreenSite()

describe('vm screen', () => {
  test('answers its caller alone, is not green, and is in the audit trail', async () => {
    const card = await harness.say('vm screen web1')
    expect(card).toMatchObject({ title: 'Screen of VM 100 (web1)', state: 'info', onlyTo: 'web:operator' })
    expect(labelsOf(card)).toEqual(['Again', 'Wake', 'Share'])

    const [entry] = await harness.trail.list((record) => record.card === card.key, 1)
    expect(entry?.record).toMatchObject({ who: { identity: 'web:operator' }, plan: { title: card.title } })
  })

  test('a viewer gets no picture', async () => {
    expect((await harness.say('vm screen web1', 'viewer')).state).toBe('refused')
    expect(writes).toEqual([])
  })

  test('Share posts the picture that was seen, and only its owner can', async () => {
    const card = await harness.say('vm screen web1')
    const share = card.actions!.at(-1)!
    writes.length = 0

    expect((await harness.click(card.key, share.id, 'admin')).reply?.error?.code).toBe('no-such-picture')
    expect((await harness.say(share.line!.replace('100', '104'))).error?.code).toBe('no-such-picture')

    await harness.click(card.key, share.id)
    const shared = harness.outbox.cards.get(harness.outbox.keys.at(-1)!)!
    expect(shared.onlyTo).toBeUndefined()
    expect(shared.message.image?.url).toMatch(/^data:image\/png/)
    expect(writes).toEqual([])
  })
})

describe('vm key', () => {
  test.each([
    ['web1 hunter2', 'bad-argument'],
    ['web1 1', 'bad-argument'],
    ['resting enter', 'key-paused'],
    ['halted enter', 'key-lost'],
    ['headless enter', 'screen-none'],
  ])('%s sends nothing', async (rest, code) => {
    expect((await harness.say(`vm key ${rest}`)).error?.code).toBe(code)
    expect(writes).toEqual([])
  })

  test('Ctrl-Alt-Del waits for a confirmation, whose card gets no picture', async () => {
    const question = await harness.say('vm key web1 Ctrl+Alt+Del')
    expect(question.state).toBe('waiting')
    expect(writes).toEqual([])

    const { message } = await harness.click(question.key, 'confirm')
    expect(message.title).toBe('Sent ctrl-alt-delete to VM 100 (web1)')
    expect(message.image).toBeUndefined()
    expect(harness.outbox.cards.get(harness.outbox.keys.at(-1)!)).toMatchObject({
      onlyTo: 'web:operator',
      message: { image: {} },
    })
    expect(keysSent()).toHaveLength(1)
  })

  test('Ctrl-Alt-Del is refused during a backup', async () => {
    const guest = harness.sim.cluster.nodes[0]!.config.guests.get(100)!
    guest.lock = 'backup'
    onTestFinished(() => void delete guest.lock)
    expect((await harness.say('vm key web1 ctrl-alt-delete')).error?.code).toBe('guest-locked')
  })

  test('a request that arrives twice presses once, and does not claim to have sent', async () => {
    const request = { id: 'c-twice', cluster: 'main', guest: web1, caller: 'web:operator', key: 'enter' } as const
    const { visit } = harness.services.screens
    expect([(await visit(request))?.key, (await visit(request))?.key]).toEqual(['sent', 'perhaps-sent'])
    expect(keysSent()).toHaveLength(1)
  })
})
