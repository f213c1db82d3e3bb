export interface Picture {
  width: number
  height: number
  /** `0xRRGGBB` for each pixel, row by row. */
  colors: Uint32Array
}

export const fillPicture = (width: number, height: number, color: number): Picture => ({
  width,
  height,
  colors: new Uint32Array(width * height).fill(color),
})
