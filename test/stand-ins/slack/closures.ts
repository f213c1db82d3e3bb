/**
 * Lets tests archive a channel, lock a thread or make a message uneditable on the fake Slack server. The bot's `chat.*`
 * calls for that target then fail with Slack's error codes, such as `is_archived`.
 */
import { type Fields, string } from './fields.ts'
import type { SlackMessage } from './transcript.ts'

/** Ways in which users or workspace settings can stop the bot from posting or editing. */
export interface ClosureControls {
  archiveChannel(channelId: string): void
  lockThread(threadTs: string): void
  /** Makes the message too old to edit under the workspace's settings. */
  closeEditWindow(message: SlackMessage): void
}

export interface Closures extends ClosureControls {
  /** Returns the error code with which Slack would reject this call, or `undefined` if it is allowed. */
  findRefusal(method: string, args: Fields): string | undefined
}

export function createClosures(): Closures {
  const archivedChannels = new Set<string>()
  const lockedThreads = new Set<string>()
  const uneditableMessages = new Set<string>()

  return {
    archiveChannel: (channelId) => void archivedChannels.add(channelId),
    lockThread: (threadTs) => void lockedThreads.add(threadTs),
    closeEditWindow: ({ ts }) => void uneditableMessages.add(ts),
    findRefusal(method, args) {
      if (!method.startsWith('chat.')) return undefined
      if (archivedChannels.has(string(args.channel))) return method === 'chat.update' ? 'is_inactive' : 'is_archived'
      if (lockedThreads.has(string(args.thread_ts))) return 'restricted_action_thread_locked'
      if (method === 'chat.update' && uneditableMessages.has(string(args.ts))) return 'edit_window_closed'
      return undefined
    },
  }
}
