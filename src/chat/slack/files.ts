import type { webApi } from '@slack/bolt'
import type { Message } from '../../core/message.ts'
import type { Rendered } from './render.ts'
import { cutCode, cutEscaped } from './texts.ts'

interface Upload {
  bytes: Buffer
  filename: string
  title: string
  /** Of a picture: what it shows, for people who cannot see it. */
  alt?: string
}

const mostPictureBytes = 5 * 1024 ** 2
const mostTextLength = 2900

/** The files of a message: the picture that it contains (`data:image/png;base64,…`) and its attached texts. */
export function uploadsOf({ image, files = [] }: Message): Upload[] {
  const texts = files.map(({ name, text }) => ({ bytes: Buffer.from(text), filename: name, title: name }))
  const data = /^data:image\/(png|jpeg|gif);base64,([A-Za-z0-9+/=]+)$/.exec(image?.url ?? '')
  if (!image || !data || data[2]!.length > (mostPictureBytes * 4) / 3) return texts
  const filename = `picture.${data[1]}`
  const alt = image.alt.slice(0, 1000) || filename
  return [{ bytes: Buffer.from(data[2]!, 'base64'), filename, title: alt.slice(0, 200), alt }, ...texts]
}

/** All files in one message of a thread. */
export async function uploadFiles(
  client: webApi.WebClient,
  uploads: readonly Upload[],
  { channel, thread }: { channel: string; thread: string },
): Promise<void> {
  const files = uploads.map(({ bytes, filename, title, alt }) => ({
    ...{ file: bytes, filename, title },
    ...(alt === undefined ? {} : { alt_text: alt }),
  }))
  await client.filesUploadV2({ channel_id: channel, thread_ts: thread, file_uploads: files })
}

/** The same as text, where Slack accepts no files: what the picture shows, and the beginning of each attached text. */
export function filesAsText({ image, files = [] }: Message): Rendered {
  const texts = files.map(({ name, text }) => {
    const code = cutCode(text.replaceAll('```', "'''"), mostTextLength)
    return `${cutCode(name, 100)}\n\`\`\`${code}\`\`\``
  })
  return { text: [...(image ? [cutEscaped(image.alt, mostTextLength)] : []), ...texts].join('\n'), blocks: [] }
}
