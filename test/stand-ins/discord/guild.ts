/**
 * The fake Discord server's only guild, with its users, roles and channels. Tests describe these by name. This file
 * assigns their IDs, and builds the JSON objects that Discord's API and gateway would send for them.
 */
import type { Fields } from '../slack/fields.ts'

/** A user or another bot. By default, a full member of the guild whose only role is @everyone. */
export interface StandInUser {
  name: string
  /** The user's roles, as names from `GuildOptions.roles`. */
  roles?: string[]
  /** The language of the user's client. Defaults to `en-US`. */
  locale?: string
  isBot?: boolean
  /** Whether the user has yet to accept the guild's rules. */
  isPending?: boolean
  /** Whether the user joined through a voice channel's guest invite. */
  isGuest?: boolean
  /** Set if the user isn't a member of the guild. */
  isStranger?: boolean
  /** Whether the user accepts direct messages from bots. Defaults to true. */
  takesDms?: boolean
}

export interface StandInChannel {
  name: string
  /** The permissions that the bot doesn't have in this channel. */
  lacks?: (keyof typeof PERMISSION_BITS)[]
  /** Whether this is a forum, which only accepts messages in its posts (threads). */
  isForum?: boolean
  /** Existing threads. The gateway doesn't announce them, as if they had been archived when the bot connected. */
  threads?: { name: string; isPrivate?: boolean; hasBot?: boolean }[]
}

export interface Channel {
  id: string
  name: string
  /** Discord's channel type: 0 is text, 1 direct messages, 11 a public thread, 12 a private thread and 15 a forum. */
  type: 0 | 1 | 11 | 12 | 15
  parentId?: string
  lacks: readonly (keyof typeof PERMISSION_BITS)[]
  /** Set on a private thread to which the bot hasn't been added. */
  excludesBot?: boolean
  /** Set on a closed thread. A locked thread is also archived, but a new message doesn't reopen it. */
  closed?: 'archived' | 'locked' | undefined
}

export interface GuildOptions {
  users: StandInUser[]
  channels: StandInChannel[]
  roles?: string[]
  guildLocale?: string
  /** The bot's permissions in the guild, as a bit field. Defaults to all permissions. */
  botPermissions?: string
}

export type User = StandInUser & { id: string }

/** A guild with its users, roles and channels. The maps are keyed by name. */
export interface Guild {
  id: string
  applicationId: string
  locale: string
  users: ReadonlyMap<string, User>
  roles: ReadonlyMap<string, string>
  channels: Map<string, Channel>
  /** Looks up a user by name or ID. Throws if there is none. */
  user(nameOrId: string): User
  channel(nameOrId: string): Channel
  /** Adds a thread or a direct message channel. */
  open(channel: Channel): Channel
  userJson(user: User): Fields
  memberJson(user: User): Fields
  channelJson(channel: Channel): Fields
  /** Returns the data of the `GUILD_CREATE` event. */
  json(): Fields
}

const JOINED = '2026-01-01T00:00:00.000000+00:00'
const GUEST_FLAG = 1 << 4
/** A permission bit field with all permissions set. */
export const EVERY_PERMISSION = '562949953421311'

const ADMINISTRATOR = 1n << 3n
const PERMISSION_BITS = { view: 10n, send: 11n, files: 15n, threads: 35n, sendInThreads: 38n }

/** Returns the `app_permissions` of an interaction in this channel: all except Administrator and those in `lacks`. */
export const botPermissionsIn = ({ lacks }: Channel): string =>
  String(lacks.reduce((bits, name) => bits & ~(1n << PERMISSION_BITS[name]), BigInt(EVERY_PERMISSION) & ~ADMINISTRATOR))

/** Returns whether the channel is a text channel or a forum, rather than a thread or direct messages. */
export const isTopLevel = ({ type }: Channel): boolean => type === 0 || type === 15

export const botJson = (id: string): Fields => ({
  id,
  username: 'quorum',
  discriminator: '0000',
  global_name: null,
  avatar: null,
  bot: true,
})

function byNameOrId<T extends { id: string }>(kind: string, named: ReadonlyMap<string, T>, nameOrId: string): T {
  const found = named.get(nameOrId) ?? [...named.values()].find(({ id }) => id === nameOrId)
  if (!found) throw new Error(`the stand-in has no ${kind} ${nameOrId}`)
  return found
}

export function createGuild(options: GuildOptions, newId: () => string): Guild {
  const id = newId()
  const applicationId = newId()
  const roles = new Map((options.roles ?? []).map((name) => [name, newId()]))
  const users = new Map(options.users.map((user) => [user.name, { ...user, id: newId() }]))
  const channels = new Map<string, Channel>()
  const open = (channel: Channel) => {
    channels.set(channel.name, channel)
    return channel
  }
  for (const { name, lacks = [], isForum, threads = [] } of options.channels) {
    const parentId = open({ id: newId(), name, type: isForum ? 15 : 0, lacks }).id
    for (const { name, isPrivate, hasBot } of threads)
      open({ id: newId(), name, type: isPrivate ? 12 : 11, parentId, lacks, excludesBot: hasBot === false })
  }
  const userJson = ({ id, name, isBot }: User): Fields => ({ ...botJson(id), username: name, bot: isBot === true })
  const memberJson = (user: User): Fields => ({
    user: userJson(user),
    roles: (user.roles ?? []).map((role) => roles.get(role) ?? role),
    nick: null,
    avatar: null,
    banner: null,
    joined_at: JOINED,
    premium_since: null,
    communication_disabled_until: null,
    deaf: false,
    mute: false,
    pending: user.isPending === true,
    flags: user.isGuest ? GUEST_FLAG : 0,
  })
  return {
    id,
    applicationId,
    locale: options.guildLocale ?? 'en-US',
    users,
    roles,
    channels,
    open,
    user: (nameOrId) => byNameOrId('user', users, nameOrId),
    channel: (nameOrId) => byNameOrId('channel', channels, nameOrId),
    userJson,
    memberJson,
    channelJson: (channel) => channelJson(channel, id, applicationId),
    json: () => ({
      ...guildJson(id, options.guildLocale ?? 'en-US', [...users.values()][0]?.id ?? applicationId),
      roles: [...new Map([['@everyone', id], ...roles])].map(([name, role], position) =>
        roleJson(name, role, position),
      ),
      channels: [...channels.values()].filter(isTopLevel).map((channel) => channelJson(channel, id, applicationId)),
      members: [memberJson({ id: applicationId, name: 'quorum', isBot: true })],
      member_count: users.size + 1,
    }),
  }
}

function channelJson(channel: Channel, guildId: string, applicationId: string): Fields {
  const { id, name, type, parentId } = channel
  const common = { id, type, name, last_message_id: null, flags: 0 }
  if (type === 1) return { ...common, recipients: [] }
  const inGuild = { ...common, guild_id: guildId, parent_id: parentId ?? null, rate_limit_per_user: 0, nsfw: false }
  if (isTopLevel(channel))
    return { ...inGuild, position: 0, permission_overwrites: [], topic: null, permissions: EVERY_PERMISSION }
  const state = { archived: channel.closed !== undefined, locked: channel.closed === 'locked' }
  const thread_metadata = { ...state, auto_archive_duration: 1440, archive_timestamp: JOINED }
  return {
    ...inGuild,
    owner_id: applicationId,
    message_count: 0,
    member_count: 1,
    thread_metadata,
    permissions: EVERY_PERMISSION,
  }
}

const roleJson = (name: string, id: string, position: number): Fields => ({
  id,
  name,
  position,
  color: 0,
  colors: { primary_color: 0, secondary_color: null, tertiary_color: null },
  hoist: false,
  permissions: '0',
  managed: false,
  mentionable: false,
  flags: 0,
})

const guildJson = (id: string, locale: string, owner: string): Fields => ({
  id,
  name: 'Quorum',
  icon: null,
  splash: null,
  banner: null,
  description: null,
  owner_id: owner,
  afk_channel_id: null,
  afk_timeout: 300,
  verification_level: 0,
  default_message_notifications: 0,
  explicit_content_filter: 0,
  emojis: [],
  stickers: [],
  features: [],
  mfa_level: 0,
  application_id: null,
  system_channel_id: null,
  system_channel_flags: 0,
  rules_channel_id: null,
  public_updates_channel_id: null,
  vanity_url_code: null,
  premium_tier: 0,
  premium_progress_bar_enabled: false,
  preferred_locale: locale,
  nsfw_level: 0,
  joined_at: JOINED,
  large: false,
  unavailable: false,
  threads: [],
  presences: [],
  voice_states: [],
  stage_instances: [],
  guild_scheduled_events: [],
  soundboard_sounds: [],
})
