/**
 * The interface through which tests control and inspect the fake Discord server. `startDiscord` in index.ts implements
 * it.
 */
import type { ApiErrorCode } from './api-error.ts'
import type { GatewayControls } from './gateway.ts'
import type { GuildOptions } from './guild.ts'
import type { Person } from './person.ts'
import type { Operation } from './routes.ts'
import type { ApiCall, DiscordMessage } from './transcript.ts'

export interface DiscordStandInOptions extends GuildOptions {
  /**
   * How long the bot has to respond to an interaction. Lower it to test timeouts. For the default, see
   * ../ack-timeout.ts.
   */
  ackTimeoutMs?: number
  /** The heartbeat interval to ask of the bot. Defaults to Discord's 41.25 s. */
  heartbeatMs?: number
}

/**
 * Makes upcoming API calls fail. An operation's faults apply in the order in which they were added. Operations have
 * their names from Discord's OpenAPI specification.
 */
export interface FaultControls {
  /** Responds to the next `times` calls with 429 and this `Retry-After`. */
  rateLimit(operation: Operation, times: number, retryAfterSeconds: number): void
  /** Responds to the next calls with this HTTP status and an empty body. */
  fail(operation: Operation, status: number, times?: number): void
  /** Responds to the next calls with this Discord error code. */
  error(operation: Operation, code: ApiErrorCode, times?: number): void
  /** Accepts the next calls, but never processes or answers them. */
  hang(operation: Operation, times?: number): void
  /** Processes the next calls, and then resets the connection instead of responding. */
  dropAfterProcessing(operation: Operation, times?: number): void
}

/**
 * A fake Discord on loopback, with its own gateway. It validates request bodies against Discord's OpenAPI
 * specification, and against the rules that the specification leaves out.
 */
export interface DiscordStandIn extends Person, FaultControls, GatewayControls {
  /** The base URL for the bot's REST client. Ends in `/api`. */
  apiUrl: string
  token: string
  applicationId: string
  guildId: string
  /** User IDs by name. `roles` and `channels` work the same way. */
  users: Record<string, string>
  roles: Record<string, string>
  channels: Record<string, string>
  /** Returns the commands that the bot has registered. */
  commands(): Record<string, unknown>[]
  /** Returns the public messages in a channel or thread (given by name or ID), oldest first. */
  messages(channel: string): DiscordMessage[]
  /** Returns the messages that only this user can see and that haven't been deleted, oldest first. */
  ephemerals(user: string): DiscordMessage[]
  /** Deletes a message, as a user would. */
  deleteMessage(message: DiscordMessage): void
  /** Deletes a channel, as a user would. */
  deleteChannel(channel: string): void
  /** Archives a thread, as happens after inactivity, or locks it, as a moderator would. */
  closeThread(thread: string, how: 'archived' | 'locked'): void
  /** Opens the user's direct messages with the bot, as the channel `dm-NAME`. */
  openDirectMessages(user: string): void
  /** Replaces the user's roles with these, given by name. */
  setRoles(user: string, roles: string[]): void
  /** Returns the bot's API calls, oldest first, optionally only those of one operation. */
  calls(operation?: Operation): ApiCall[]
  /**
   * Waits until `check` returns a truthy value, calling it again after every change. Times out after 40 s by default.
   */
  until<T>(check: () => T | undefined | null | false, timeoutMs?: number): Promise<T>
  /**
   * Starts or ends an outage, which drops the gateway's sockets and resets all requests. With `silent`, requests get no
   * response instead of a reset.
   */
  outage(on: boolean | 'silent'): void
  /** Invalidates the bot's token. Requests then get 401, and the gateway closes with 4004. */
  revokeToken(): void
  /** Moves the server's clock forward, for example to make interaction tokens expire. */
  advance(ms: number): void
  /** Every rule that the bot broke, and every time a user would have seen "did not respond". Should end up empty. */
  violations: string[]
  /** The keys in request bodies that the OpenAPI specification doesn't know. Discord ignores them. */
  unknown: string[]
  close(): Promise<void>
}
