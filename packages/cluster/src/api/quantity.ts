import { quantityOf as parseQuantity } from '@windlass/contract/quantities'

export const quantityOf = (written: string): number => parseQuantity(written)
