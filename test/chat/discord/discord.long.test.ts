import { afterEach, describe, expect, test } from 'vitest'
import type { FormField, Message } from '../../../src/core/message.ts'
import { Catalogue } from '../../../src/syntax/catalogue.ts'
import { titleAct } from '../../../src/syntax/labels/act-titles.ts'
import { buttonsIn, textOf } from '../../stand-ins/discord/index.ts'
import { adapter, cardKeys, catalogue, isClean } from './fixture.ts'

const inGeneral = { user: 'ana', channel: 'general' }
/** Which storage is only asked for in this kind of drill. */
const ofStorage = { node: 'pve1', kind: 'storage' }
const done: Message = { title: 'Start web1', state: 'ok' }

const unhandled: unknown[] = []
process.on('unhandledRejection', (reason) => unhandled.push(reason))
afterEach(() => expect(unhandled).toEqual([]))

describe('what people do', () => {
  test('a slash command with options is a line in the inbox, and is acknowledged', async () => {
    const { discord, said } = await adapter()
    const values = { name: 'web1', node: 'pve2', cores: 2, disk: 'local-lvm:8G', explain: true }
    const { response, payload } = await discord.slash('vm create', values, inGeneral)
    expect(response).toEqual({ type: 5, data: { flags: 64 } })
    await discord.until(() => said.length === 1)
    expect(said[0]).toEqual({
      event: `discord:${payload.id}`,
      identity: `discord:${discord.users.ana}`,
      target: `discord:${discord.channels.general}`,
      text: '/vm create name:web1 node:pve2 cores:2 disk:"local-lvm:8G" explain:true',
      locales: ['es-ES', 'en-GB'],
    })
    await discord.slash('status', {}, inGeneral)
    await discord.until(() => said.length === 2)
    expect(said[1]!.text).toBe('/status')
    isClean(discord)
  })

  test("/pve takes a line in one's own words, also in a direct message, whose target is its person", async () => {
    const { discord, said } = await adapter()
    const ana = `discord:${discord.users.ana}`
    discord.openDirectMessages('ana')
    await discord.slash('pve', { line: 'inicia "web 1"' }, { user: 'ana', channel: 'dm-ana' })
    await discord.until(() => said.length === 1)
    expect(said[0]).toMatchObject({ identity: ana, target: ana, text: 'inicia "web 1"' })
    isClean(discord)
  })

  test('a command of three words arrives with its options, and they are completed', async () => {
    const commands = new Map([['vm disk add', catalogue.commandAt('vm start')]])
    const { discord, said } = await adapter({}, new Catalogue({ commands, groups: new Map(), workers: new Map() }))
    const { choices } = await discord.autocomplete('vm disk add', { guest: 'web' }, 'guest', inGeneral)
    expect(choices.map(({ value }) => value)).toEqual(['101'])
    await discord.slash('vm disk add', { guest: '101', explain: true }, inGeneral)
    await discord.until(() => said.length === 1)
    expect(said[0]!.text).toBe('/vm disk add guest:101 explain:true')
    isClean(discord)
  })

  test('completion from the live cluster, at most 25, for those who may', async () => {
    const { discord } = await adapter()
    const nodes = await discord.autocomplete('vm create', { node: 'pve' }, 'node', inGeneral)
    expect(nodes.choices.map(({ value }) => value)).toEqual(['pve1', 'pve2'])
    const guests = await discord.autocomplete('vm start', { guest: '' }, 'guest', inGeneral)
    expect(guests.choices).toHaveLength(25)
    expect(guests.choices[1]).toEqual({ name: 'web1 (101, pve1, running)', value: '101' })
    const commands = await discord.autocomplete('help', { command: 'vm cr' }, 'command', inGeneral)
    expect(commands.choices.map(({ value }) => value)).toContain('vm create')
    const eva = await discord.autocomplete('vm start', { guest: '' }, 'guest', { user: 'eva', channel: 'general' })
    expect(eva.choices).toEqual([])
    isClean(discord)
  })

  test('Discord itself asks for the required options', async () => {
    const { discord } = await adapter()
    await expect(discord.slash('vm create', { node: 'pve2' }, inGeneral)).rejects.toThrow('name must be filled in')
    await expect(discord.slash('vm show', {}, inGeneral)).rejects.toThrow('guest must be filled in')
  })

  test('a form for what other options make necessary, in the language of the person', async () => {
    const { discord, said } = await adapter()
    const { response } = await discord.slash('drill plan', ofStorage, inGeneral)
    const customId = expect.stringMatching(/^say:\/drill plan node:pve1 kind:storage#\w+$/)
    expect(response).toMatchObject({
      type: 9,
      data: { title: titleAct(catalogue.get('drill plan')!, 'es'), custom_id: customId },
    })
    expect(discord.modal('ana')!.components[0]).toMatchObject({ type: 18, label: 'Almacenamiento *' })
    await discord.submitModal({ user: 'ana', values: { storage: 'nas', accept: 'db 1' } })
    await discord.until(() => said.length === 1)
    expect(said[0]!.text).toMatch(/^\/drill plan node:pve1 kind:storage storage:nas .*accept:"db 1"/)
    isClean(discord)
  })

  test('a cluster that does not answer keeps nobody waiting', async () => {
    const { discord, cluster, said } = await adapter()
    cluster.hangs = true
    const [nodes, drill] = await Promise.all([
      discord.autocomplete('vm create', { node: '' }, 'node', inGeneral),
      discord.slash('drill plan', ofStorage, inGeneral),
    ])
    expect(nodes.choices).toEqual([])
    expect(drill.response).toEqual({ type: 5, data: { flags: 64 } })
    await discord.until(() => said.length === 1)
    isClean(discord)
  })

  test('a button, and a form behind a button', async () => {
    const { discord, sender, clicked, cards, card } = await adapter()
    const fields = [{ name: 'name', label: 'Name', type: 'text' as const, required: true, value: 'web1' }]
    const asks: Message = {
      title: '/pve vm create',
      state: 'waiting',
      form: { id: 'c-1', fields },
      actions: [
        { id: 'form.submit', label: 'Go on', style: 'primary' },
        { id: 'form.cancel', label: 'Cancel' },
      ],
    }
    cards.set('c-1', { message: asks })
    await sender.post(card(asks), false, undefined)
    const [message] = discord.messages('general')
    expect(buttonsIn(message!.components).map(({ customId }) => customId)).toEqual([
      'form.submit:c-1',
      'form.cancel:c-1',
    ])
    await discord.click({ user: 'ana', message: message!, button: 'Go on' })
    await discord.submitModal({ user: 'ana', values: { name: 'web2' } })
    await discord.until(() => clicked.length === 1)
    expect(clicked[0]).toMatchObject({ card: 'c-1', action: 'form.submit', values: { name: 'web2' } })
    const { response } = await discord.click({ user: 'eva', message: message!, button: 'form.cancel' })
    expect(response).toEqual({ type: 6 })
    await discord.until(() => clicked.length === 2)
    expect(clicked[1]).toMatchObject({ card: 'c-1', action: 'form.cancel', identity: `discord:${discord.users.eva}` })
    isClean(discord)
  })

  describe('a form with advanced fields', () => {
    const optional = (name: string): FormField => ({ name, label: name, type: 'text', required: false })
    const fields: FormField[] = [
      { ...optional('name'), hint: 'Letters and digits', required: true },
      { ...optional('iso'), type: 'select', value: 'debian', options: [{ value: 'debian', label: 'Debian' }] },
      ...[...'abcdef'].map((name) => ({ ...optional(name), isAdvanced: true })),
    ]
    const asks: Message = {
      title: 'New VM',
      state: 'waiting',
      form: { id: 'c-1', fields },
      actions: [{ id: 'form.submit', label: 'Go on' }],
    }

    async function openForm() {
      const parts = await adapter()
      parts.cards.set('c-1', { message: asks })
      await parts.sender.post(parts.card(asks), false, undefined)
      const onCard = { user: 'ana', message: parts.discord.messages('general')[0]!, button: 'Go on' }
      await parts.discord.click(onCard)
      return { ...parts, onCard, shownFields: () => parts.discord.modal('ana')!.components }
    }

    test('shows those that are picked under More options, and lets a choice be cleared', async () => {
      const { discord, clicked, onCard, shownFields } = await openForm()
      expect(shownFields()).toMatchObject([{ label: 'name', description: 'Letters and digits' }, { label: 'iso' }])

      await discord.pick({ ...onCard, values: ['b', 'f'] })
      await discord.submitModal({ user: 'ana', values: { name: 'web1', iso: '', f: '2' } })
      await discord.until(() => clicked.length === 1)
      expect(clicked[0]).toMatchObject({ card: 'c-1', action: 'form.submit' })
      expect(clicked[0]!.values).toEqual({ name: 'web1', iso: '', b: '', f: '2' })
      isClean(discord)
    })

    test.for(['public', 'ephemeral'])('opens again with the same pick, from a card that is %s', async (visibility) => {
      const { discord, cards, card, sender, said } = await adapter()
      await discord.slash('status', {}, inGeneral)
      const key = cardKeys.forLine((await discord.until(() => said[0])).event)
      const reader = visibility === 'ephemeral' ? { onlyTo: `discord:${discord.users.ana}` } : {}
      cards.set(key, { message: asks })
      await sender.post(card(asks, { key, ...reader }), false, undefined)
      const message = (visibility === 'ephemeral' ? discord.ephemerals('ana') : discord.messages('general'))[0]!
      const { components } = structuredClone(message)

      for (const attempt of ['first', 'second']) {
        const { edits } = message
        expect(await discord.pick({ user: 'ana', message, values: ['b'] }), attempt).not.toBe('dropped')
        expect(discord.modal('ana')!.components.at(-1)).toMatchObject({ label: 'b' })
        await discord.until(() => message.edits > edits)
      }
      expect(message.components).toEqual(components)
      isClean(discord)
    })

    test('is not drawn again once it is closed, so Discord drops the same pick', async () => {
      const { discord, cards, onCard } = await openForm()
      cards.set('c-1', { message: done })
      await discord.pick({ ...onCard, values: ['b'] })
      expect(discord.ephemerals('ana')).toHaveLength(1)
      expect(await discord.pick({ ...onCard, values: ['b'] })).toBe('dropped')
      expect(await discord.pick({ ...onCard, values: ['c'] })).not.toBe('dropped')
      expect(onCard.message.edits).toBe(0)
    })

    test('opens for nobody but its requester, neither by its button nor by More options', async () => {
      const { discord, forms, clicked, onCard } = await openForm()
      forms.mayOpenForm = async ({ identity }) => identity === `discord:${discord.users.ana}`

      await discord.pick({ ...onCard, user: 'eva', values: ['b'] })
      await discord.click({ ...onCard, user: 'eva' })

      await discord.until(() => clicked[0])
      expect(discord.modal('eva')).toBeUndefined()
      expect(clicked).toMatchObject([{ identity: `discord:${discord.users.eva}`, action: 'form.submit' }])
    })

    test('has a fault at its field when it is opened again', async () => {
      const { discord, cards, onCard, shownFields } = await openForm()
      const error = { code: 'bad-argument', says: 'Too big.', hint: '', fields: { e: 'Too big.' } }
      cards.set('c-1', { message: { ...asks, error } })
      await discord.click(onCard)
      expect(shownFields().at(-1)).toMatchObject({ label: 'e', description: '⚠️ Too big.' })
    })

    test('leaves no "is thinking…" if its message was deleted meanwhile', async () => {
      const { discord, onCard } = await openForm()
      onCard.message.deleted = true
      await discord.submitModal({ user: 'ana', values: { name: 'web1' } })
      expect(discord.ephemerals('ana')).toEqual([])
      isClean(discord)
    })
  })

  test('an interaction that a resumed session repeats is one event', async () => {
    const { discord, said, deliveries, logged } = await adapter()
    await discord.slash('status', {}, inGeneral)
    await discord.until(() => said.length === 1)
    discord.dropSockets({ replay: 1 })
    await discord.until(() => deliveries.length === 2)
    await discord.until(() => discord.calls('create_interaction_response').length === 2)
    expect(discord.calls('create_interaction_response').map(({ outcome }) => outcome)).toEqual(['ok', '40060'])
    expect(said).toHaveLength(1)
    expect(logged).toEqual(['Discord is connecting again {}'])
    isClean(discord)
  })

  test('an acknowledgement that comes too late loses nothing', async () => {
    const { discord, said, sender, card, logged } = await adapter({ ackTimeoutMs: 200 })
    discord.error('create_interaction_response', 10062)
    await discord.slash('status', {}, inGeneral)
    await discord.until(() => said.length === 1)
    await sender.post(card(done, { key: cardKeys.forLine(said[0]!.event) }), false, undefined)
    expect(discord.messages('general').map(textOf)).toEqual(['**✅ Start web1**'])
    expect(discord.violations.splice(0)).toEqual(['interaction status: no response within 200 ms'])
    expect(logged).toEqual([])
    isClean(discord)
  })
})
