"""The built-in reader gives what a viewer shows, or refuses."""
import importlib.util, os, tempfile, unittest, warnings

import numpy as np
from PIL import Image
from torch import nn

from consilium._data import images as data_images, images_unoriented

SHOWN = np.arange(0, 240, 20, dtype="u1").reshape(3, 4)


def needs(module):
    return unittest.skipUnless(importlib.util.find_spec(module), f"no {module} here")


class Reading(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.path = lambda name: os.path.join(folder.name, name)

    def expect(self, name, want, channels=1, transform=None, reader=data_images.Reader):
        got = reader(nn.Conv2d(channels, 1, 1), transform)(self.path(name))
        self.assertEqual(got.shape, np.shape(want))
        np.testing.assert_allclose(got, want, atol=1e-5)

    def expect_refusal(self, name, cause):
        with self.assertRaises(OSError) as caught:
            data_images.Reader(nn.Identity(), None)(self.path(name))
        self.assertRegex(str(caught.exception.__cause__), cause + r".*patients\(\)")

    def test_exif_orientation(self):
        for name in ("a.png", "a.tif"):
            exif = Image.Exif()
            exif[274] = 3
            Image.fromarray(SHOWN[::-1, ::-1]).save(self.path(name), exif=exif)
            self.expect(name, SHOWN[None] / 255)
        self.expect("a.png", SHOWN[None, ::-1, ::-1] / 255, reader=images_unoriented.Reader)

    def test_sixteen_bits(self):
        for name in ("a.png", "a.tif"):
            Image.fromarray(SHOWN.astype("u2") * 257 + 1).save(self.path(name))
            self.expect(name, [SHOWN / 255 + 1 / 65535] * 3, channels=3)
            with self.assertWarnsRegex(UserWarning, "16-bit"):
                self.expect(name, [SHOWN / 255] * 3, transform=lambda image: image.convert("RGB"))

    def test_palette_and_transparency(self):
        image = Image.fromarray(SHOWN).convert("P")
        image.putpalette([255 - i for i in range(256) for _ in range(3)])
        image.save(self.path("a.png"), transparency=0)
        self.expect("a.png", np.where(SHOWN == 0, 0, 1 - SHOWN / 255)[None])

    def test_pages_are_refused(self):
        Image.fromarray(SHOWN).save(self.path("a.tif"), save_all=True, append_images=[Image.fromarray(SHOWN)] * 4)
        self.expect_refusal("a.tif", "5 pages")

    def test_the_cache_is_bounded_and_unchanged_by_transforms(self):
        for name in "ab":
            np.save(self.path(name), np.zeros(1000, "f4"))
        reader = data_images.Reader(nn.Identity(), lambda x: x.add_(1), cache_bytes=6000)
        for name in ("a.npy", "b.npy"):
            reader(self.path(name))
            os.remove(self.path(name))
        self.assertEqual(reader(self.path("a.npy"))[0], 1)
        self.assertRaises(OSError, reader, self.path("b.npy"))

    @needs("nibabel")
    def test_nifti_orientation(self):
        import nibabel
        volume, turned = np.arange(24, dtype="f4").reshape(2, 3, 4), np.array([[0, -1, 0, 0], [1, 0, 0, 0], [0, 0, 1, 0], [0, 0, 0, 1.0]])
        for values, affine, want in [(volume[::-1, ::-1], np.diag([-1.0, -1, 1, 1]), volume),
                                     (volume[::-1].transpose(1, 0, 2), turned, volume),
                                     (volume[::-1, :, 0].T, turned, volume[..., 0]), (volume, None, volume)]:
            nibabel.save(nibabel.Nifti1Image(values, affine), self.path("a.nii.gz"))
            self.expect("a.nii.gz", want[None])

    def write_dicom(self, name, pixels, kind, **tags):
        import pydicom
        file = dataset(Rows=3, Columns=4, SamplesPerPixel=1, PixelRepresentation=0, BitsAllocated=8, BitsStored=8, HighBit=7,
                       PhotometricInterpretation=kind, PixelData=pixels.tobytes())
        file.update(tags)
        file.preamble = bytes(128)
        file.file_meta = pydicom.dataset.FileMetaDataset(dataset(TransferSyntaxUID=pydicom.uid.ExplicitVRLittleEndian))
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            file.is_little_endian, file.is_implicit_VR = True, False
            file.save_as(self.path(name))

    @needs("pydicom")
    def test_dicom_in_grey(self):
        self.write_dicom("IM0001", 255 - SHOWN, "MONOCHROME1", RescaleSlope=2, RescaleIntercept=-10)
        self.expect("IM0001", 2.0 * SHOWN[None] - 10)

        groups = [dataset(PixelValueTransformationSequence=[dataset(RescaleSlope=slope, RescaleIntercept=-1024)]) for slope in (1, 2)]
        self.write_dicom("a.dcm", np.stack([SHOWN] * 2), "MONOCHROME2", NumberOfFrames=2, PerFrameFunctionalGroupsSequence=groups)
        self.expect("a.dcm", [[SHOWN - 1024.0, 2.0 * SHOWN - 1024]])
        self.write_dicom("a.dcm", SHOWN, "MONOCHROME2", SharedFunctionalGroupsSequence=groups[:1])
        self.expect("a.dcm", [SHOWN - 1024.0])

    @needs("pydicom")
    def test_dicom_among_pictures_has_their_scale(self):
        def expect(want, channels=1, transform=None):
            got = data_images.Reader(nn.Conv2d(channels, 1, 1), transform)(self.path("a.dcm"), unit_scale=True)
            np.testing.assert_allclose(got, [want] * channels, atol=0.003)

        deep = dict(BitsAllocated=16, BitsStored=12, HighBit=11)
        self.write_dicom("a.dcm", np.rint(SHOWN / 255 * 4095).astype("<u2"), "MONOCHROME2", **deep)
        expect(SHOWN / 255, channels=3)
        with self.assertWarns(data_images.ReducedDepth):
            expect(SHOWN / 255, transform=lambda image: image.convert("L"))

        window = dict(RescaleSlope=1, RescaleIntercept=-1024, WindowCenter=[104, 0], WindowWidth=[256, 9])
        self.write_dicom("a.dcm", SHOWN.astype("<u2") + 1000, "MONOCHROME2", **deep, **window)
        expect(SHOWN / 255)
        self.write_dicom("a.dcm", SHOWN.astype("<u2") + 1000, "MONOCHROME1", **deep, **window)
        expect(1 - SHOWN / 255)
        self.write_dicom("a.dcm", np.stack([SHOWN] * 3, -1), "RGB", SamplesPerPixel=3, PlanarConfiguration=0)
        expect(SHOWN / 255)

    def test_an_array_among_pictures_needs_their_scale(self):
        np.save(self.path("a.npy"), SHOWN)
        self.assertRaisesRegex(SystemExit, "mixes pictures", data_images.Reader(nn.Identity(), None), self.path("a.npy"), unit_scale=True)

    @needs("pydicom")
    def test_dicom_in_colour(self):
        tables = {}
        for colour, values in (("Red", np.arange(256)), ("Green", 255 - np.arange(256)), ("Blue", np.zeros(256))):
            tables[colour + "PaletteColorLookupTableDescriptor"] = [256, 0, 16]
            tables[colour + "PaletteColorLookupTableData"] = (257 * values).astype("<u2").tobytes()
        self.write_dicom("a.dcm", SHOWN, "PALETTE COLOR", **tables)
        self.expect("a.dcm", [SHOWN, 255 - SHOWN, 0 * SHOWN])

        grey = np.stack([SHOWN, 0 * SHOWN + 128, 0 * SHOWN + 128], -1)
        self.write_dicom("a.dcm", grey, "YBR_FULL", SamplesPerPixel=3, PlanarConfiguration=0)
        self.expect("a.dcm", [SHOWN] * 3)
        self.write_dicom("a.dcm", grey, "HSV", SamplesPerPixel=3, PlanarConfiguration=0)
        self.expect_refusal("a.dcm", "HSV")


def dataset(**tags):
    import pydicom
    found = pydicom.Dataset()
    found.update(tags)
    return found
