export const measure = async () => []
