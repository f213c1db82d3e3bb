/**
 * Uploads the picture and attachments of one of Quorum's messages to Slack.
 *
 * A picture such as a chart comes as a `data:` URL, but Slack's image block only accepts a URL that Slack can fetch. So
 * we upload the picture as a file to the message's thread, together with any attachments.
 */
import type { webApi } from '@slack/bolt'
import type { Message } from '../../core/message.ts'
import { readFileBytes } from '../cards.ts'
import type { Rendered } from './render.ts'
import { cutCode, cutEscaped } from './texts.ts'

interface Upload {
  bytes: Buffer
  filename: string
  title: string
  /** For a picture, a description for users who can't see it. */
  alt?: string
}

const maxPictureBytes = 5 * 1024 ** 2
const maxTextLength = 2900

/** Returns the files to upload: the message's embedded picture (`data:image/png;base64,…`) and its attachments. */
export function listUploads({ image, files = [] }: Message): Upload[] {
  const texts = files.map((file) => ({ bytes: readFileBytes(file), filename: file.name, title: file.name }))
  const picture = image && decodePicture(image)
  return picture ? [picture, ...texts] : texts
}

/** Decodes an embedded picture. Returns `undefined` if the image is only a link or is too large. */
function decodePicture(image: NonNullable<Message['image']>): Upload | undefined {
  const [, format, base64] = /^data:image\/(png|jpeg|gif);base64,([A-Za-z0-9+/=]+)$/.exec(image.url) ?? []
  // Base64 takes four characters for every three bytes.
  if (base64 === undefined || base64.length > (maxPictureBytes * 4) / 3) return undefined

  const filename = `picture.${format}`
  const alt = image.alt.slice(0, 1000) || filename
  return { bytes: Buffer.from(base64, 'base64'), filename, title: alt.slice(0, 200), alt }
}

/** Uploads all the files as one message. */
export async function uploadFiles(
  client: webApi.WebClient,
  uploads: readonly Upload[],
  { channel, thread }: { channel: string; thread: string | undefined },
): Promise<void> {
  const files = uploads.map(({ bytes, filename, title, alt }) => {
    const file = { file: bytes, filename, title }
    return alt === undefined ? file : { ...file, alt_text: alt }
  })
  const place = thread === undefined ? { channel_id: channel } : { channel_id: channel, thread_ts: thread }
  await client.filesUploadV2({ ...place, file_uploads: files })
}

/** The fallback if Slack won't accept files: the picture's description and the beginning of each attached text. */
export function filesAsText({ image, files = [] }: Message): Rendered {
  const texts = files.map(({ name, text }) => {
    const code = cutCode(text.replaceAll('```', "'''"), maxTextLength)
    return `${cutCode(name, 100)}\n\`\`\`${code}\`\`\``
  })
  if (image) texts.unshift(cutEscaped(image.alt, maxTextLength))

  return { text: texts.join('\n'), blocks: [] }
}
