/** Arithmetic in minor units. */

export function min(a: bigint, b: bigint): bigint {
  return a < b ? a : b;
}

export function max(a: bigint, b: bigint): bigint {
  return a > b ? a : b;
}

export function sum(amounts: bigint[]): bigint {
  return amounts.reduce((total, amount) => total + amount, 0n);
}

/** Scales Vendure's amounts so that they add up to the total. If they already do, they stay as they are. */
export function scale(amounts: number[], total: bigint): bigint[] {
  const weights = amounts.map((amount) => BigInt(Math.max(0, Math.round(amount))));
  let weightLeft = sum(weights);
  let totalLeft = total;

  return weights.map((weight) => {
    const part = weight > 0n ? (totalLeft * weight) / weightLeft : 0n;
    weightLeft -= weight;
    totalLeft -= part;
    return part;
  });
}
