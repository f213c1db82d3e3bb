/**
 * Lets a test act like an admin with only a phone at hand: type text, press buttons and submit forms. There is one
 * `Phone` implementation each for Slack, Discord and the web chat.
 *
 * The user `admin` does the typing. A button can also be pressed as the second admin, `operator`.
 */
import type { OtherChat } from '../fixtures/lone-host.ts'
import type { Chat } from '../fixtures/web-chat.ts'
import { flat } from '../stand-ins/discord/components.ts'
import { buttonsIn, startDiscord, textOf } from '../stand-ins/discord/index.ts'
import { fields, list, string } from '../stand-ins/slack/fields.ts'
import { elementsOf } from '../stand-ins/slack/index.ts'
import { until } from '../until.ts'
import { read, workspace } from './slack/installation.ts'
import { startBrowser } from './web/browser.ts'

export interface Button {
  /** The ID of the message that has the button. */
  card: string
  id: string
  label: string
  press(user: string): Promise<unknown>
}

export interface Phone {
  /** The settings that connect the bot to this platform. Undefined for the web chat. */
  config?: OtherChat
  /** Opens the web chat's page once the bot is running. Only the web chat needs this. */
  connect?(chat: Chat): Promise<void>
  type(line: string): Promise<unknown>
  buttons(): Promise<Button[]>
  /** Submits the open form. In a multi-select field, the given values are added to those that are already selected. */
  submit(values: Record<string, string>): Promise<unknown>
  /** Returns the content of all messages as one string. */
  read(): Promise<string>
  violations: readonly string[]
  close(): Promise<void>
}

const user = 'admin'
const channel = 'ops'
const people = { users: [user, 'operator'].map((name) => ({ name, locale: 'en-US' })), channels: [{ name: channel }] }

export async function openSlackPhone(): Promise<Phone> {
  const slack = await workspace(people)
  const { botToken, appToken, apiUrl } = slack
  const messages = () => slack.messages(channel).flatMap((message) => [message, ...message.replies])

  return {
    config: {
      platform: 'slack',
      settings: { botToken, appToken, apiUrl },
      admins: people.users.map(({ name }) => slack.users[name]!),
    },
    type: (line) => slack.slash('/pve', line, { user, channel }),
    buttons: async () =>
      [...messages(), ...slack.ephemerals(user)].flatMap((target) =>
        elementsOf(target).map(({ element, actionId }) => ({
          card: target.ts,
          id: actionId.split(':')[0]!,
          label: string(fields(element.text).text),
          press: (who: string) => slack.click({ user: who, target, actionId }),
        })),
      ),
    async submit(values) {
      const { blocks } = await until(() => slack.view(user), 'the form')
      const entries = Object.entries(values).flatMap(([name, value]) => {
        const isRanked = blocks.some(({ block_id }) => block_id?.startsWith(`${name}.`))
        if (isRanked) return value.split(',').map((item) => [`${name}.${item.split(':')[0]}`, item])

        const element = fields(blocks.find(({ block_id }) => block_id === name)?.element)
        const ticked = list(element.initial_options).map((option) => fields(option).value)
        return [[name, element.type === 'multi_static_select' ? [...ticked, ...value.split(',')] : value]]
      })
      const { errors } = await slack.submit({ user, values: Object.fromEntries(entries) })
      if (Object.keys(errors).length > 0) throw new Error(`The form was refused: ${JSON.stringify(errors)}`)
    },
    read: async () => [...messages(), ...slack.ephemerals(user)].map(read).join('\n'),
    violations: slack.violations,
    close: slack.close,
  }
}

export async function openDiscordPhone(): Promise<Phone> {
  const discord = await startDiscord(people)
  const { token, guildId, apiUrl } = discord
  function messages() {
    const threads = discord.calls('create_thread_from_message').filter(({ outcome }) => outcome === 'ok')
    return [channel, ...threads.map(({ params }) => string(params.message_id))].flatMap((id) => discord.messages(id))
  }

  return {
    config: {
      platform: 'discord',
      settings: { token, guilds: [guildId], apiUrl },
      admins: people.users.map(({ name }) => discord.users[name]!),
    },
    type: (line) => discord.slash('pve', { line }, { user, channel }),
    buttons: async () =>
      [...messages(), ...discord.ephemerals(user)].flatMap((message) =>
        buttonsIn(message.components).map(({ customId, label }) => ({
          card: message.id,
          id: customId.split(':')[0]!,
          label,
          press: (who: string) => discord.click({ user: who, message, button: customId }),
        })),
      ),
    async submit(values) {
      const { components } = await until(() => discord.modal(user), 'the form')
      const entries = Object.entries(values).map(([name, value]) => {
        const menu = flat(components).find(({ custom_id, max_values }) => custom_id === name && max_values)
        const ticked = list(menu?.options)
          .map(fields)
          .filter((option) => option.default)
        return [name, [...ticked.map((option) => option.value), value].join()]
      })
      await discord.submitModal({ user, values: Object.fromEntries(entries) })
    },
    read: async () => [...messages(), ...discord.ephemerals(user)].map(textOf).join('\n'),
    violations: discord.violations,
    close: discord.close,
  }
}

/** Opens the web chat. `admin` uses the page in a browser, while the other user presses buttons through its API. */
export async function openWebPhone(): Promise<Phone> {
  const browser = await startBrowser()
  const page = await browser.newPage({
    viewport: { width: 390, height: 844 },
    locale: 'en-US',
    reducedMotion: 'reduce',
  })
  const violations: string[] = []
  page.on('pageerror', ({ message }) => violations.push(message))
  let chat: Chat

  return {
    async connect(started) {
      chat = started
      await page.goto(chat.url)
    },
    async type(line) {
      await page.locator('.entry').fill(line)
      await page.locator('.entry').press('Enter')
    },
    buttons: async () =>
      (await chat.messages()).flatMap(({ id: card, message }) =>
        (message.actions ?? []).map(({ id, label }) => {
          const button = page.locator(`[data-id="${card}"]`).getByRole('button', { name: label, exact: true })
          return {
            card,
            id,
            label,
            press: (who: string) => (who === user ? button.click() : chat.click(who, card, id)),
          }
        }),
      ),
    async submit(values) {
      const form = page.locator('.card form')
      async function tick(name: string, item: string): Promise<void> {
        const [option, priority] = item.split(':')
        await form.locator(`[type=checkbox][value="${option}"]`).check()
        if (priority) await form.locator(`[name="${name}.${option}"]`).fill(priority)
      }

      for (const [name, value] of Object.entries(values)) {
        const input = form.locator(`[name="${name}"]`).first()
        const type = await input.getAttribute('type')
        if (type === 'checkbox') for (const item of value.split(',')) await tick(name, item)
        else if (type === null) await input.selectOption(value)
        else await input.fill(value)
      }
      await form.locator('[type=submit]').click()
    },
    read: async () => JSON.stringify((await chat.messages()).map(({ message }) => message)),
    violations,
    close: () => browser.close(),
  }
}
