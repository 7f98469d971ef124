;; The loops of a vector index. `kernels.ts` lays out their memory, and `npm run kernels` assembles this file.
;; A vector of float32 is at address 0. $size is its size in bytes, which is a multiple of 64.
(module
  (import "workspace" "memory" (memory 1))

  (func $total (param $v v128) (result f32)
    (f32.add
      (f32.add (f32x4.extract_lane 0 (local.get $v)) (f32x4.extract_lane 1 (local.get $v)))
      (f32.add (f32x4.extract_lane 2 (local.get $v)) (f32x4.extract_lane 3 (local.get $v)))))

  ;; Stores at $to the squared distance from the vector to each centroid up to the address $end.
  (func (export "distances") (param $size i32) (param $centroid i32) (param $end i32) (param $to i32)
    (local $at i32) (local $d v128) (local $even v128) (local $odd v128)
    (loop $centroids
      (local.set $at (i32.const 0))
      (local.set $even (local.tee $odd (v128.const i64x2 0 0)))
      (loop $elements
        (local.set $d (f32x4.sub (v128.load (local.get $at)) (v128.load (local.get $centroid))))
        (local.set $even (f32x4.add (local.get $even) (f32x4.mul (local.get $d) (local.get $d))))
        (local.set $d (f32x4.sub (v128.load offset=16 (local.get $at)) (v128.load offset=16 (local.get $centroid))))
        (local.set $odd (f32x4.add (local.get $odd) (f32x4.mul (local.get $d) (local.get $d))))
        (local.set $d (f32x4.sub (v128.load offset=32 (local.get $at)) (v128.load offset=32 (local.get $centroid))))
        (local.set $even (f32x4.add (local.get $even) (f32x4.mul (local.get $d) (local.get $d))))
        (local.set $d (f32x4.sub (v128.load offset=48 (local.get $at)) (v128.load offset=48 (local.get $centroid))))
        (local.set $odd (f32x4.add (local.get $odd) (f32x4.mul (local.get $d) (local.get $d))))
        (local.set $centroid (i32.add (local.get $centroid) (i32.const 64)))
        (br_if $elements (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 64))) (local.get $size))))
      (local.set $d (f32x4.add (local.get $even) (local.get $odd)))
      (local.set $d (f32x4.add (local.get $d) (i64x2.shr_u (local.get $d) (i32.const 32))))
      (f32.store (local.get $to) (f32.add (f32x4.extract_lane 0 (local.get $d)) (f32x4.extract_lane 2 (local.get $d))))
      (local.set $to (i32.add (local.get $to) (i32.const 4)))
      (br_if $centroids (i32.lt_u (local.get $centroid) (local.get $end)))))

  ;; Returns the position of the first least float from $from to $end, and overwrites the 16 bytes after them.
  ;; No float may be negative, so that they compare like integers.
  (func (export "positionOfLeast") (param $from i32) (param $end i32) (result i32)
    (local $at i32) (local $mask i32) (local $least v128)
    (v128.store (local.get $end) (local.tee $least (v128.const i64x2 -1 -1)))
    (local.set $at (local.get $from))
    (loop $values
      (local.set $least (i32x4.min_u (local.get $least) (v128.load (local.get $at))))
      (br_if $values (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 16))) (local.get $end))))
    (local.set $least
      (i32x4.min_u (local.get $least) (i8x16.shuffle 8 9 10 11 12 13 14 15 0 1 2 3 4 5 6 7 (local.get $least) (local.get $least))))
    (local.set $least
      (i32x4.min_u (local.get $least) (i8x16.shuffle 4 5 6 7 0 1 2 3 12 13 14 15 8 9 10 11 (local.get $least) (local.get $least))))
    (local.set $at (i32.sub (local.get $from) (i32.const 16)))
    (loop $find
      (local.set $at (i32.add (local.get $at) (i32.const 16)))
      (br_if $find (i32.eqz (local.tee $mask (i32x4.bitmask (i32x4.eq (local.get $least) (v128.load (local.get $at))))))))
    (i32.add (i32.shr_u (i32.sub (local.get $at) (local.get $from)) (i32.const 2)) (i32.ctz (local.get $mask))))

  ;; Subtracts the centroid at $size from the vector. Returns the step for rounding the difference to integers that are
  ;; at most 15 in magnitude, and whose sum fits into 16 bits.
  (func (export "subtract") (param $size i32) (result f32)
    (local $at i32) (local $d v128) (local $max v128) (local $sum v128)
    (loop $elements
      (local.set $d (f32x4.sub (v128.load (local.get $at)) (v128.load (i32.add (local.get $at) (local.get $size)))))
      (v128.store (local.get $at) (local.get $d))
      (local.set $max (f32x4.pmax (local.get $max) (local.tee $d (f32x4.abs (local.get $d)))))
      (local.set $sum (f32x4.add (local.get $sum) (local.get $d)))
      (br_if $elements (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 16))) (local.get $size))))
    (f32.max
      (f32.div (call $total (local.get $sum)) (f32.const 16000))
      (f32.div
        (f32.max
          (f32.max (f32x4.extract_lane 0 (local.get $max)) (f32x4.extract_lane 1 (local.get $max)))
          (f32.max (f32x4.extract_lane 2 (local.get $max)) (f32x4.extract_lane 3 (local.get $max))))
        (f32.const 15))))

  ;; Rounds the vector to multiples of $step. For each 4 elements, it stores a table with the sums of their 16 subsets,
  ;; from the address $size on. Returns the sum of all elements.
  (func (export "tabulate") (param $size i32) (param $step f32) (result f32)
    (local $at i32) (local $d v128) (local $sum v128)
    (loop $tables
      (local.set $d (i32x4.trunc_sat_f32x4_s (f32x4.nearest (f32x4.div (v128.load (local.get $at)) (f32x4.splat (local.get $step))))))
      (local.set $sum (i32x4.add (local.get $sum) (local.get $d)))
      (v128.store (i32.add (local.get $at) (local.get $size))
        (i8x16.add
          (i8x16.add
            (v128.and (i8x16.splat (i32x4.extract_lane 0 (local.get $d))) (v128.const i8x16 0 -1 0 -1 0 -1 0 -1 0 -1 0 -1 0 -1 0 -1))
            (v128.and (i8x16.splat (i32x4.extract_lane 1 (local.get $d))) (v128.const i8x16 0 0 -1 -1 0 0 -1 -1 0 0 -1 -1 0 0 -1 -1)))
          (i8x16.add
            (v128.and (i8x16.splat (i32x4.extract_lane 2 (local.get $d))) (v128.const i8x16 0 0 0 0 -1 -1 -1 -1 0 0 0 0 -1 -1 -1 -1))
            (v128.and (i8x16.splat (i32x4.extract_lane 3 (local.get $d))) (v128.const i8x16 0 0 0 0 0 0 0 0 -1 -1 -1 -1 -1 -1 -1 -1)))))
      (br_if $tables (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 16))) (local.get $size))))
    (call $total (f32x4.convert_i32x4_s (local.get $sum))))

  ;; For each row, stores at $to the 16-bit sum of the elements whose sign bits are set. The bits are in groups of 16 rows,
  ;; in which 16 bytes hold 8 dimensions, so that one shuffle looks up a table for 16 rows.
  (func (export "sumSubsets") (param $size i32) (param $signs i32) (param $end i32) (param $to i32)
    (local $table i32) (local $last i32) (local $v v128) (local $nibble v128) (local $low v128) (local $high v128)
    (local.set $last (i32.shl (local.get $size) (i32.const 1)))
    (local.set $nibble (i8x16.splat (i32.const 15)))
    (loop $groups
      (local.set $table (local.get $size))
      (local.set $low (local.tee $high (v128.const i64x2 0 0)))
      (loop $bytes
        (local.set $v (v128.load (local.get $signs)))
        (local.set $v
          (i8x16.add
            (i8x16.swizzle (v128.load (local.get $table)) (v128.and (local.get $v) (local.get $nibble)))
            (i8x16.swizzle
              (v128.load offset=16 (local.get $table))
              (v128.and (i16x8.shr_u (local.get $v) (i32.const 4)) (local.get $nibble)))))
        (local.set $low (i16x8.add (local.get $low) (i16x8.extend_low_i8x16_s (local.get $v))))
        (local.set $high (i16x8.add (local.get $high) (i16x8.extend_high_i8x16_s (local.get $v))))
        (local.set $signs (i32.add (local.get $signs) (i32.const 16)))
        (br_if $bytes (i32.lt_u (local.tee $table (i32.add (local.get $table) (i32.const 32))) (local.get $last))))
      (v128.store (local.get $to) (local.get $low))
      (v128.store offset=16 (local.get $to) (local.get $high))
      (local.set $to (i32.add (local.get $to) (i32.const 32)))
      (br_if $groups (i32.lt_u (local.get $signs) (local.get $end)))))

  ;; Replaces each row's length by `length - factor * ($slope * sum + $base) - deviation * $spread`, and selects the rows
  ;; for which that is at most $limit. The arrays of lengths, factors and deviations start at $at, $size bytes apart.
  ;; Stores the positions of the rows from $to on, and returns where they end. Up to three may be beyond the last row.
  (func (export "selectNear")
    (param $at i32) (param $size i32) (param $sums i32) (param $to i32)
    (param $slope f32) (param $base f32) (param $spread f32) (param $limit f32)
    (result i32)
    (local $end i32) (local $position i32) (local $mask i32) (local $v v128) (local $slopes v128) (local $bases v128)
    (local $spreads v128) (local $limits v128)
    (local.set $end (i32.sub (i32.add (local.get $at) (local.get $size)) (i32.const 4)))
    (local.set $slopes (f32x4.splat (local.get $slope)))
    (local.set $bases (f32x4.splat (local.get $base)))
    (local.set $spreads (f32x4.splat (local.get $spread)))
    (local.set $limits (f32x4.splat (local.get $limit)))
    (loop $rows
      (local.set $v (f32x4.convert_i32x4_s (v128.load16x4_s (local.get $sums))))
      (local.set $v (f32x4.add (f32x4.mul (local.get $v) (local.get $slopes)) (local.get $bases)))
      (local.set $v
        (f32x4.add
          (f32x4.mul (v128.load (i32.add (local.get $at) (local.get $size))) (local.get $v))
          (f32x4.mul
            (v128.load (i32.add (local.get $at) (i32.shl (local.get $size) (i32.const 1))))
            (local.get $spreads))))
      (v128.store (local.get $at) (local.tee $v (f32x4.sub (v128.load (local.get $at)) (local.get $v))))
      (local.set $mask (i32x4.bitmask (f32x4.le (local.get $v) (local.get $limits))))
      (if (local.get $mask)
        (then
          (loop $bits
            (i32.store (local.get $to) (i32.add (local.get $position) (i32.ctz (local.get $mask))))
            (local.set $to (i32.add (local.get $to) (i32.const 4)))
            (br_if $bits (local.tee $mask (i32.and (local.get $mask) (i32.sub (local.get $mask) (i32.const 1))))))))
      (local.set $position (i32.add (local.get $position) (i32.const 4)))
      (local.set $sums (i32.add (local.get $sums) (i32.const 8)))
      (br_if $rows (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 16))) (local.get $end))))
    (local.get $to))

  ;; Returns the squared distance from the vector to the signed bytes at $code, multiplied by $scale.
  (func (export "distanceToCode") (param $size i32) (param $code i32) (param $scale f32) (result f32)
    (local $at i32) (local $v v128) (local $d v128) (local $scales v128) (local $even v128) (local $odd v128)
    (local.set $scales (f32x4.splat (local.get $scale)))
    (loop $elements
      (local.set $v (v128.load8x8_s (local.get $code)))
      (local.set $d (f32x4.mul (f32x4.convert_i32x4_s (i32x4.extend_low_i16x8_s (local.get $v))) (local.get $scales)))
      (local.set $d (f32x4.sub (local.get $d) (v128.load (local.get $at))))
      (local.set $even (f32x4.add (local.get $even) (f32x4.mul (local.get $d) (local.get $d))))
      (local.set $d (f32x4.mul (f32x4.convert_i32x4_s (i32x4.extend_high_i16x8_s (local.get $v))) (local.get $scales)))
      (local.set $d (f32x4.sub (local.get $d) (v128.load offset=16 (local.get $at))))
      (local.set $odd (f32x4.add (local.get $odd) (f32x4.mul (local.get $d) (local.get $d))))
      (local.set $code (i32.add (local.get $code) (i32.const 8)))
      (br_if $elements (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 32))) (local.get $size))))
    (call $total (f32x4.add (local.get $even) (local.get $odd))))
)
