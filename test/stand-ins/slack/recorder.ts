/**
 * Keeps the fake Slack server's view of the workspace up to date. After a successful Web API call, such as
 * `chat.postMessage` or `views.open`, the recorder stores the resulting message or modal where tests can read it.
 *
 * The calls themselves are handled by the npm package `emulate` (see workspace.ts).
 */
import { withBlockIds } from './block-ids.ts'
import { blockList, type Fields, fields, list, string } from './fields.ts'
import type { EphemeralMessage, Transcript } from './transcript.ts'
import type { Triggers } from './triggers.ts'
import type { Views } from './views.ts'
import { BOT_USER_ID, type Workspace } from './workspace.ts'

/** Applies a successful call to the transcript and to the users' open modals. */
export type Recorder = (method: string, args: Fields, answer: Fields) => void

/** Builds a message that only one user sees. `body` has the message's text, blocks and thread. */
export function ephemeral(
  via: EphemeralMessage['via'],
  at: { user: string; channel: string; ts?: string },
  body: Fields,
): EphemeralMessage {
  const blocks = blockList(withBlockIds(body).blocks)
  const ts = at.ts ?? `${(Date.now() / 1000).toFixed(6)}`
  const threadTs = string(body.thread_ts) || undefined
  return { kind: 'ephemeral', ts, channel: at.channel, user: at.user, text: string(body.text), blocks, threadTs, via }
}

/** Rebuilds the messages in which uploaded files were shared. Emulate's response only has their channel and `ts`. */
function sharesOf(args: Fields, answer: Fields): { channel: string; message: Fields }[] {
  const files = list(answer.files).map(fields)
  const shares = fields(files[0]?.shares)
  const places = Object.entries({ ...fields(shares.public), ...fields(shares.private) })
  return places.map(([channel, entries]) => {
    const ts = fields(list(entries)[0]).ts
    const text = string(args.initial_comment)
    return { channel, message: { ts, user: BOT_USER_ID, text, files, thread_ts: args.thread_ts, blocks: args.blocks } }
  })
}

export function createRecorder(transcript: Transcript, views: Views, triggers: Triggers): Recorder {
  const effects: Record<string, (args: Fields, answer: Fields) => void> = {
    'chat.postMessage': (_, answer) => transcript.put(string(answer.channel), fields(answer.message)),
    'chat.update': (_, answer) => transcript.edited(string(answer.channel), string(answer.ts), fields(answer.message)),
    'chat.delete': (_, answer) => transcript.removed(string(answer.channel), string(answer.ts)),
    'chat.postEphemeral': (args, answer) => {
      const at = { user: string(args.user), channel: string(args.channel), ts: string(answer.message_ts) }
      // Slack accepts the call, but only shows the message in a thread that has replies (docs.slack.dev,
      // chat.postEphemeral).
      if (transcript.find(at.channel, string(args.thread_ts))?.replies.length === 0) return
      transcript.ephemerals.push(ephemeral('chat.postEphemeral', at, args))
    },
    'files.completeUploadExternal': (args, answer) => {
      for (const { channel, message } of sharesOf(args, answer)) transcript.put(channel, message)
    },
    'views.open': (args, answer) => views.open(triggers.ownerOf(string(args.trigger_id)), fields(answer.view)),
    'views.push': (args, answer) => views.push(triggers.ownerOf(string(args.trigger_id)), fields(answer.view)),
    'views.publish': (args, answer) => views.publish(string(args.user_id), fields(answer.view)),
    'views.update': (_, answer) => views.replace(fields(answer.view)),
  }
  return (method, args, answer) => {
    effects[method]?.(args, answer)
    transcript.changed()
  }
}

/**
 * Calls a Web API method as the bot, with all scopes and no injected faults, and records the result. The server uses
 * this to apply acknowledgements and posts to response URLs.
 */
export type Act = (method: string, args: Fields) => Promise<Fields>

export function createAct(workspace: Workspace, record: Recorder): Act {
  return async (method, args) => {
    const argsWithIds = withBlockIds(args)
    const answer = await workspace.call(method, argsWithIds)
    record(method, argsWithIds, answer)
    return answer
  }
}
