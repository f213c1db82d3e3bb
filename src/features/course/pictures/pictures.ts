/**
 * Renders the pictures that a lesson can name in its key `picture`.
 *
 * They are drawn from code, because their labels exist in two languages. Each is laid out as SVG, and converted to a
 * PNG with a small palette, which is sent in the chat message as a `data:` URL.
 */
import type { Language } from '../../../core/language.ts'
import { toDataUrl } from '../../png/data-url.ts'
import { encodeWithPalette } from '../../png/palette-png.ts'
import { renderSvg } from '../../png/render.ts'
import { layOutCeph } from './ceph.ts'
import { layOutFencing } from './fencing.ts'
import { layOutMigration } from './migration.ts'
import { layOutNetwork } from './network.ts'
import { layOutPriorities } from './priorities.ts'
import { layOutStorage } from './storage.ts'
import { colors, type Drawing, toSvg } from './svg.ts'
import { layOutVotes } from './votes.ts'

export const pictureNames = ['migration', 'network', 'votes', 'storage', 'priorities', 'fencing', 'ceph'] as const
export type PictureName = (typeof pictureNames)[number]

interface LessonPicture {
  alt: string
  url: string
}

const layouts: Record<PictureName, (language: Language) => Drawing> = {
  migration: layOutMigration,
  network: layOutNetwork,
  votes: layOutVotes,
  storage: layOutStorage,
  priorities: layOutPriorities,
  fencing: layOutFencing,
  ceph: layOutCeph,
}

/** Promises are kept, so that a class that opens a lesson at once waits for the same drawing. */
const pictures = new Map<string, Promise<LessonPicture>>()

/** The picture of a lesson as `Message.image` takes it. It is drawn once for each language. */
export function drawPicture(name: PictureName, language: Language): Promise<LessonPicture> {
  const key = `${name}/${language}`
  const cached = pictures.get(key)
  if (cached) return cached

  const picture = render(layouts[name](language))
  pictures.set(key, picture)
  picture.catch(() => pictures.delete(key))
  return picture
}

async function render(drawing: Drawing): Promise<LessonPicture> {
  const image = await renderSvg(toSvg(drawing))
  const png = await encodeWithPalette(image, Object.values(colors))
  return { alt: drawing.alt, url: toDataUrl(png) }
}
